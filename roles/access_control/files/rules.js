// Managed by kvmops.datacenter. Changes are overwritten.
// Rules of polkit for libvirt, in ECMAScript 5. The names of the permissions: https://libvirt.org/acl.html
(function (policy) {
  "use strict";
  var API = "org.libvirt.api.";
  var YES = polkit.Result.YES, NO = polkit.Result.NO, OTHER_RULES = polkit.Result.NOT_HANDLED;
  // Exists only while all daemons of libvirt ask polkit. Without that, a connection for writing equals root.
  var ENFORCED = "/etc/kvmops-access.enforced";

  var READ = /\.(getattr|read|search-[a-z-]+)$/;
  var CONNECT = /^connect\.(getattr|read|search-[a-z-]+)$/;
  var CONSOLE = /^domain\.(read-secure|open-device|open-graphics|screenshot|send-input|reset)$/;
  // libvirt makes these calls in the name of the user who starts or stops a VM.
  var FOR_POWER = /^((network|storage-pool|storage-vol)\.(getattr|read)|network-port\.(getattr|read|create|delete))$/;
  var OTHER_OBJECTS = {
    network_admin: /^(network|network-port|nwfilter)\.|^(interface|nwfilter-binding)\.(getattr|read)$/,
    storage_admin: /^storage-(pool|vol)\.|^connect\.detect-storage-pools$/,
    user: FOR_POWER,
    power_user: FOR_POWER
  };

  function has(list, item) {
    return list.indexOf(item) >= 0;
  }

  function isFor(grant, subject) {
    return has(grant.users, subject.user) || grant.groups.some(function (group) {
      return subject.isInGroup(group);
    });
  }

  function selects(grant, vm, user) {
    return grant.vms.some(function (word) {
      return word === "own" ? vm.owner === user : has(vm.words, word);
    });
  }

  function allowsOnVm(grant, permission, vm, user) {
    if (!vm || !selects(grant, vm, user)) {
      return false;
    }
    var operates = CONSOLE.test(permission) || has(vm.power, permission.slice("domain.".length));
    return READ.test(permission) || (grant.level !== "viewer" && operates);
  }

  function allows(grant, permission, action, user) {
    if (grant.level === "admin" || CONNECT.test(permission)) {
      return true;
    }
    if (permission.indexOf("domain.") === 0) {
      var uuid = action.lookup("domain_uuid");
      return allowsOnVm(grant, permission, policy.vms.hasOwnProperty(uuid) && policy.vms[uuid], user);
    }
    return grant.level in OTHER_OBJECTS && OTHER_OBJECTS[grant.level].test(permission);
  }

  function succeeds(command) {
    try {
      polkit.spawn(command);
      return true;
    } catch (_error) {
      return false;
    }
  }

  // The time at which each process last listed objects, and at which each refusal to read was last logged.
  var listed = {}, logged = {}, forgotten = Date.now();

  // A list is one check for each object, and clients repeat their reads. Neither may flood the journal.
  function isNews(subject, permission, isAllowed, line) {
    var now = Date.now();
    if (now - forgotten > 3600000) {
      listed = {};
      logged = {};
      forgotten = now;
    }
    var isSearch = permission.indexOf(".search-") > 0;
    var isInList = /\.getattr$/.test(permission) && now - listed[subject.pid] < 1000;
    if (isSearch || isInList) {
      listed[subject.pid] = now;
    } else {
      delete listed[subject.pid];
    }
    if (!READ.test(permission) && permission !== "domain.read-secure") {
      return true;
    }
    if (isAllowed || isInList || now - logged[line] < 60000) {
      return false;
    }
    logged[line] = now;
    return true;
  }

  // polkitd discards the output of polkit.log.
  function answer(subject, permission, action, isAllowed) {
    var line = (isAllowed ? "allowed" : "refused") + " user=" + JSON.stringify(subject.user) + " action=" + permission;
    [["vm", "domain_name"], ["uuid", "domain_uuid"], ["network", "network_name"], ["filter", "nwfilter_name"],
      ["pool", "pool_name"], ["volume", "vol_name"]].forEach(function (pair) {
      var value = action.lookup(pair[1]);
      line += value ? " " + pair[0] + "=" + JSON.stringify(value) : "";
    });
    if (isNews(subject, permission, isAllowed, line)) {
      succeeds(["/usr/bin/logger", "--tag=kvmops-access", "--priority=authpriv.notice", "--", line]);
    }
    return isAllowed ? YES : NO;
  }

  // polkit allows root everything without asking any rule.
  polkit.addRule(function (action, subject) {
    var isApi = action.id.indexOf(API) === 0;
    if (!isApi && action.id !== "org.libvirt.unix.manage") {
      return OTHER_RULES;
    }
    // Only root can ask this. The answer shows that polkitd has read this version of the file.
    if (action.lookup("kvmops_version")) {
      return action.lookup("kvmops_version") === policy.version ? YES : NO;
    }
    var grants = policy.grants.filter(function (grant) {
      return isFor(grant, subject);
    });
    if (!isApi) {
      return grants.length && succeeds(["/usr/bin/test", "-e", ENFORCED]) ? YES : OTHER_RULES;
    }
    var permission = action.id.slice(API.length);
    // Members of this group could do everything before. Cockpit is one of them.
    var isAllowed = subject.isInGroup("libvirt") || (has(policy.readers, subject.user) && READ.test(permission));
    return answer(subject, permission, action, isAllowed || grants.some(function (grant) {
      return allows(grant, permission, action, subject.user);
    }));
  });
})(POLICY);
