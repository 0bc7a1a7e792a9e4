# shellcheck shell=bash disable=SC2154 # scripts/setup sets the variables
# The steps of scripts/setup that restore backups, fill the disk, upgrade an earlier release, and change the domain.

# save_backup copies a new backup to /srv/backup, without the files' times.
save_backup() {
	systemctl start px-backup
	rm -rf /srv/backup
	cp -r /var/lib/px-backup /srv/backup
}

restore() {
	echo "7. restore a backup on a new machine, with interruptions"
	save_backup
	reinstall
	start_authority
	! sudo px setup --restore /srv/backup 2>/tmp/notices || fail "the restore does not miss the TLS files"
	grep 'fullchain.pem.*privkey.pem' /tmp/notices
	install_tls_files
	interrupt "sudo px setup --restore /srv/backup" 'grep -q ^PX_WEB_URL /etc/px.conf' 'test -e /var/lib/px/cluster.json' \
		'test -d /var/lib/px/files' 'test -s /var/lib/px/restoring'
	sudo px setup --restore /srv/backup
	units_are px-machine px-web
	history_is_there || fail "the restored server is not as it was"
	clients_work
	sudo px user list | grep 'ada.*operator'
	! sudo px setup --restore /srv/backup || fail "the restore accepts a server with rooms"
	no_root_data
}

restore_from_peer() {
	echo "11. restore the second machine's backup, on a small disk"
	peer 2 systemctl start px-backup
	rm -r /srv/backup
	mkdir /srv/backup /srv/disk
	peer 2 tar -cC /var/lib/px-backup . | tar -xC /srv/backup
	for n in 2 3; do peer $n systemctl stop 'px-*'; done
	reinstall
	install -D -o px -m 600 /etc/hostname /etc/px/oidc-client-secret
	mount -t tmpfs -o size=200m tmpfs /srv/disk
	for dir in px px-backup; do mkdir {/srv/disk,/var/lib}/$dir && mount --bind {/srv/disk,/var/lib}/$dir; done
	sudo px setup --restore /srv/backup
	clients_work

	echo "12. a backup that would fill that disk"
	systemctl start px-backup
	head -c 8M /dev/urandom >/tmp/large
	member fay send "${terminal[@]}" --user fay --room general --file /tmp/large large </dev/null
	fallocate -l $(($(df --output=avail /srv/disk | tail -n 1) - 7000))K /var/lib/px-backup/filler
	! systemctl start px-backup || fail "the backup has used the disk's reserve"
	until journalctl -u px-backup | grep 'not enough space'; do sleep 0.2; done
	ls /var/lib/px-backup/rooms-*.jsonl
	clients_work
	systemctl stop 'px-*.service'
	umount /var/lib/px /var/lib/px-backup
}

from_earlier_release() {
	echo "13. upgrade a server of release $earlier, and restart its router while a webhook posts"
	reinstall /packages/earlier/*.deb
	rm -rf /home/fay
	terminal=(--router localhost:8080)
	echo 'ROUTER_OPTIONS="--listen 127.0.0.1:8080 --webhook-listen 127.0.0.1:8082"' >>/etc/px.conf
	local before path posts=0
	member fay user register --code "$(sudo px setup --url "https://$name" --acme)" fay
	member fay send --user fay --room general hello </dev/null
	sudo px webhook create alerts general | tee /srv/hook
	browser hello gus "$(sudo px invite)"
	save_backup
	before=$(cat /etc/px.conf /var/lib/px/secret /var/lib/px/acme/*/*)
	! dpkg -i /packages/*.deb 2>/tmp/notices || fail "the package upgrades a release that is too old while it runs"
	grep 'runs px 0.12.0 or earlier' /tmp/notices
	systemctl stop px-web px-router 'px-shard@*'
	dpkg -i /packages/*.deb
	systemctl start px-shard@s1 px-shard@s2 px-router px-web
	sudo px setup
	[ "$(cat /etc/px.conf /var/lib/px/secret /var/lib/px/acme/*/*)" = "$before" ] || fail "settings or keys have changed"
	units_are px-router px-shard@s1 px-shard@s2 px-web
	clients_work
	systemd-run --quiet --unit reader -E HOME=/home/fay px tail --user fay --room general
	until ss -tnpH | grep "pid=$(systemctl show -P MainPID reader)," | grep -v ':8080 '; do sleep 0.2; done # a shard's port
	systemctl stop reader
	path=/$(cut -d/ -f4- /srv/hook)
	(for _ in 1 2 3; do systemctl restart px-router; done) &
	while kill -0 $! 2>/dev/null; do fetch "$path" --data "post $((++posts))" && sleep 0.2; done
	wait $!
	[ "$(member fay tail --user fay --room general --no-follow | grep -c ' post ')" = $posts ] || fail "posts are lost or doubled"
	echo "all $posts posts are there"
	sudo px setup --machine "$net.1" >/dev/null
	units_are px-machine px-web
	! systemctl -q is-active px-router px-shard@s1 px-shard@s2 || fail "an old unit runs"
	clients_work

	echo "14. restore the backup of that release"
	reinstall
	! sudo px setup --restore /srv/backup || fail "the restore requires no URL"
	sudo px setup --restore /srv/backup --url "https://$name" --acme
	fetch "$path" --data "at the URL"
	echo 'MACHINE_OPTIONS="--shards 1 --webhook-listen 127.0.0.1:8082"' >>/etc/px.conf
	systemctl restart px-machine
	clients_work
	no_root_data
}

change_domain() {
	echo "15. change the domain"
	local old=$name name=chat.example.com path
	path=/$(cut -d/ -f4- /srv/hook)
	echo "127.0.0.1 $name" >>/etc/hosts
	sleep 5 # Pebble caches that file for this long.
	terminal=(--router "https://$old" --tls-ca /packages/pebble.pem)
	member fay user register "${terminal[@]}" --same-as localhost:8080 fay
	echo "https://$old$path" >/srv/hook
	bash -ec "$(example "Change the domain" 1)"
	fetch "/move?from=https://$old" --location --cookie /srv/cookies --cookie-jar /srv/cookies
	sed -i "/$old/d" /srv/cookies # The function browser sends every cookie in the file.
	clients_work

	terminal=(--router "https://$name" --tls-ca /packages/pebble.pem)
	member fay user register "${terminal[@]}" --same-as "https://$old" fay
	echo "https://$name$path" >/srv/hook
	bash -ec "$(example "Change the domain" 2)"
	clients_work
	! name=$old fetch / || fail "the old name is still served"
}
