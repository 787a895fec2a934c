#!/bin/sh
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Run a program with empty directories for a separate libvirtd. Nothing remains after the script ends.
# $1 is the size of the archive with the Python code. The other arguments are the Python module and its arguments.
# stdin contains the archive, followed by one line per request.
set -e
# The shared storage of the lab stays available in /mnt.
mount --rbind /srv /mnt
for folder in /etc/libvirt /run /srv /var/cache/libvirt /var/lib/libvirt; do
    mount -t tmpfs -o mode=755 kvmops-property "$folder"
done
ip link set lo up
mkdir /srv/code
head -c "$1" | tar -x -C /srv/code
cd /srv/code
shift
# This shell remains process 1, which must reap orphaned processes of libvirtd.
python3 -m "$@"
exit
