#!/usr/bin/env bash
# Installs DIRECTORY/leat.deb into a copy-on-write view of this machine, writes a record, installs the package again
# like an upgrade, and reads the record. packaging/test.sh runs this script in separate namespaces.
set -euo pipefail
directory=$1
root=/mnt/root

ip link set lo up
mount -t tmpfs tmpfs /mnt
mkdir /mnt/{changes,work,root}
mount -t overlay overlay -o lowerdir=/,upperdir=/mnt/changes,workdir=/mnt/work $root
mount -t proc proc $root/proc
mount --rbind /dev $root/dev
cp "$directory/leat.deb" $root

# Starts the command of the service as systemd does, runs records.py, and stops the service.
records() {
    local command service
    command=$(sed -n 's/^ExecStart=//p' $root/lib/systemd/system/leat.service)
    chroot $root install --directory --owner=leat --group=leat --mode=750 /var/lib/leat
    # Otherwise grep could find the line of the previous start.
    : >"$directory/service.log"
    chroot $root setpriv --reuid=leat --regid=leat --clear-groups sh -c "exec $command" 2>"$directory/service.log" &
    service=$!
    until grep -q "serving Kinesis" "$directory/service.log"; do
        kill -0 $service || { cat "$directory/service.log"; exit 1; }
        sleep 0.05
    done
    "$directory/python/bin/python" "$directory/records.py" "$1" http://127.0.0.1:4567
    kill $service
    wait $service
}

chroot $root dpkg --install /leat.deb
chroot $root systemd-analyze verify leat.service
cmp LICENSE $root/usr/share/doc/leat/LICENSE
grep -q '^tokio ' $root/usr/share/doc/leat/NOTICES.txt
./demo.sh chroot $root leat
records write
chroot $root dpkg --install /leat.deb
records read
chroot $root dpkg --purge leat
[ ! -e $root/usr/bin/leat ]
# Removing the package does not delete the records.
[ -e $root/var/lib/leat/lock ]
