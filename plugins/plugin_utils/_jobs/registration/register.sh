#!/bin/sh
# Registers this machine. snippets.py sets the variables in capitals, and drops the comments.
# The exit code 75 means that another attempt can succeed.
set -eu
umask 077
export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"
cd /
fail() { echo "kvmops-register: $2" >&2; exit "$1"; }
need() { command -v "$1" >/dev/null || fail 1 "$1 is missing; install it, and try again."; }
[ "$(id -u)" = 0 ] || fail 1 'only root can register this host; run sudo -i first.'
need ssh; need sshd; need python3
[ "$LOGIN" = root ] || need sudo
key=/etc/ssh/ssh_host_ed25519_key.pub
[ -s $key ] || fail 75 "$key is missing; start the SSH server."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# The access comes first, because the token cannot be used again after an interruption.
if ! id "$LOGIN" >/dev/null 2>&1; then
  echo "$LOGIN ALL=(root) NOPASSWD: ALL" >>/etc/sudoers.d/kvmops-register
  useradd --create-home --shell /bin/bash --password '*' "$LOGIN"
fi
home=$(getent passwd "$LOGIN" | cut -d: -f6)
runuser -u "$LOGIN" -- mkdir -p -m 700 "$home/.ssh"
echo "$KEYS" | while read -r line; do
  grep -qs "^$line" "$home/.ssh/authorized_keys" ||
    printf '\n%s\n' "$line" | runuser -u "$LOGIN" -- tee -a "$home/.ssh/authorized_keys" >/dev/null
done
restorecon -R "$home/.ssh" 2>/dev/null || true
field() { printf '%s=%.200s\n' "$1" "$(sed -n "$2" "$3" 2>/dev/null | head -n 1)"; }
{
  echo format=1
  echo "name=$(uname -n)"
  echo "key=$(cut -d' ' -f1,2 $key)"
  field system 's/"//g; s/^PRETTY_NAME=//p' /etc/os-release
  field product p /sys/class/dmi/id/product_name
  field serial p /sys/class/dmi/id/product_serial
  field cpu 's/^model name[^:]*: //p' /proc/cpuinfo
  echo "threads=$(nproc)"
  field memory 's/^MemTotal: *//p' /proc/meminfo
  if [ -c /dev/kvm ]; then echo kvm=yes; else echo kvm=no; fi
} >"$work/request"
echo "$TOKEN" >"$work/token"
echo "$RECEIVER_KEYS" | sed 's/^/receiver /' >"$work/known"
code=0
ssh -F /dev/null -T -i "$work/token" -o IdentitiesOnly=yes -o BatchMode=yes -o ConnectTimeout=20 \
  -o ServerAliveInterval=10 -o StrictHostKeyChecking=yes -o HostKeyAlias=receiver -o CheckHostIP=no \
  -o UserKnownHostsFile="$work/known" -o GlobalKnownHostsFile=/dev/null \
  -p "$PORT" -l kvmops-register "$RECEIVER" register <"$work/request" 2>"$work/error" || code=$?
[ $code != 0 ] || { ssh-keygen -l -f $key; exit; }
grep -q 'Host key verification failed' "$work/error" && fail 1 "$RECEIVER has another host key; nothing was sent."
grep -q 'Permission denied (' "$work/error" && fail 1 'the invitation is used, expired, or revoked; create a new one.'
cat "$work/error" >&2
[ $code != 255 ] || fail 75 "$RECEIVER cannot be reached; check the network, and try again."
exit $code
