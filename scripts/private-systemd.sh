# shellcheck shell=bash
# Sourced by the scripts that test the package on a machine with a private systemd and no network. That machine is an
# overlay of this one's files, or of those in $on, and is thrown away.
#
# After prepare_machine, the caller puts files into $dir, which is /packages on the machine. run_machine then runs the
# calling script there with the argument --inside. The machine boots a second time if the script has created
# /packages/again, and the test passes if it has created /packages/passed.

on=/
if [ "${1-}" = --on ]; then
	on=$(cd "$2" && pwd)
	shift 2
fi

skip() {
	echo "${0##*/}: skipped: $1"
	exit 0
}

# prepare_machine TOOL... skips the test if this host lacks something, and changes to the repository's root.
prepare_machine() {
	[ "$(id -u)" = 0 ] || skip "namespaces need root"
	for tool in dpkg unshare ip "$@"; do command -v "$tool" >/dev/null || skip "there is no $tool"; done
	[ -x "$on/usr/lib/systemd/systemd" ] || skip "there is no systemd in $on"
	[ -d /sys/fs/cgroup/systemd ] || skip "it needs control groups of version 1"
	dir=$(mktemp -d)
	group=/sys/fs/cgroup/systemd/${dir##*/}
	trap 'rm -rf "$dir"; [ ! -d "$group" ] || find "$group" -depth -type d -delete' EXIT
	cp "$0" "$dir/script"
	cp "${BASH_SOURCE[0]}" "$dir"
	cd "$(dirname "$0")/.." || exit
}

# The machine's disk, which outlives a boot.
install_disk() {
	mount -t tmpfs tmpfs "$dir/disk"
	mkdir "$dir"/disk/{upper,work,root}
	mount -t overlay -o "lowerdir=$on,upperdir=$dir/disk/upper,workdir=$dir/disk/work" overlay "$dir/disk/root"
	cd "$dir/disk/root" || exit
	# Start none of the host's services there, only systemd's early boot units.
	rm -rf etc/systemd/system/*.wants
	# These units would change the kernel, which belongs to the host.
	for unit in systemd-{udevd,sysctl,binfmt,modules-load}.service proc-sys-fs-binfmt_misc.{automount,mount}; do
		ln -sf /dev/null "etc/systemd/system/$unit"
	done
	cat >etc/systemd/system/script.service <<-UNIT
		[Unit]
		Requires=dbus.socket
		Wants=multi-user.target
		After=dbus.socket
		[Service]
		Type=oneshot
		TimeoutStartSec=30min
		ExecStart=/packages/script --inside
		ExecStopPost=/bin/systemctl --force --force poweroff
		StandardOutput=append:/packages/log
		StandardError=append:/packages/log
	UNIT
	mkdir -p packages pristine former
}
boot() {
	cd "$dir/disk/root" || exit
	mount --rbind . . # a root has to be a mount of this namespace
	cd "$dir/disk/root" || exit
	mount -t proc proc proc
	mount --bind -o ro proc/sys proc/sys
	mount -t sysfs -o ro sysfs sys
	for at in sys/fs/cgroup run tmp dev; do mount -t tmpfs tmpfs "$at"; done
	mkdir -p sys/fs/cgroup/systemd dev/shm
	mount -t cgroup -o none,name=systemd cgroup sys/fs/cgroup/systemd
	# Otherwise systemd would mount the host's other hierarchies, and leave its control groups in them.
	mount -o remount,ro sys/fs/cgroup
	for device in null zero full random urandom tty; do touch "dev/$device" && mount --bind "/dev/$device" "dev/$device"; done
	mount --bind "$dir" packages
	mount --bind -o ro "$on" pristine # for start_peer
	ip link set lo up
	pivot_root . former
	umount -l /former
	container=px exec /usr/lib/systemd/systemd --unit=script.service </dev/null >>/packages/boot 2>&1
}
twice() {
	install_disk
	for _ in 1 2; do
		unshare --mount --pid --net --uts --ipc --cgroup --fork --propagation private bash -euc boot || true # so a power-off ends
		[ -e "$dir/again" ] || break
	done
}

run_machine() {
	export -f boot install_disk twice
	export dir on
	mkdir "$group" "$dir/disk"
	(echo "$BASHPID" >"$group/cgroup.procs" && exec unshare --mount --propagation private bash -euc twice)
	cat "$dir/log" || tail "$dir/boot" >&2
	[ -e "$dir/passed" ]
}

# start_peer N ADDR boots another machine, without px, from inside the first. It has the address ADDR on the bridge
# "peers", which the caller creates, and the packages in /packages.
start_peer() {
	local dir=/srv/peer$1 on=/pristine group=/sys/fs/cgroup/systemd/peer$1
	mkdir "$dir"
	cp /packages/*.deb "$dir"
	printf '#!/bin/sh\ntouch /packages/booted\nexec sleep infinity\n' >"$dir/script"
	chmod +x "$dir/script"
	run_machine &
	until [ -e "$dir/booted" ]; do
		kill -0 $!
		sleep 0.2
	done
	ip link add "peer$1" up master peers type veth peer name eth0 netns "$(peer_pid "$1")"
	peer "$1" ip address add "$2" dev eth0
	peer "$1" ip link set eth0 up
}

peer_pid() { head -n 1 "/sys/fs/cgroup/systemd/peer$1/init.scope/cgroup.procs"; }

# peer N COMMAND... runs a command on a machine of start_peer.
peer() { nsenter --target "$(peer_pid "$1")" --all --root --wd "${@:2}"; }
