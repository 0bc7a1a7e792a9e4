# shellcheck shell=bash disable=SC2154 # scripts/setup sets the variables
# The step of scripts/setup that follows the manual's recipe for off-site backups, with rclone as the S3 server.

# recipe N prints the Nth code block of the recipe.
recipe() { example "Off-site backups" "$1" backup; }

start_s3() {
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=s3 2>/dev/null \
		-addext subjectAltName=DNS:s3.example.org -keyout /srv/s3-key.pem -out /srv/s3-cert.pem
	cat /srv/s3-cert.pem >>/etc/ssl/certs/ca-certificates.crt
	echo "$net.80 s3.example.org" >>/etc/hosts
	mkdir /srv/s3
	ip netns add s3
	ip link add s3 up type veth peer name eth0 netns s3
	ip address add "$net.81" peer "$net.80" dev s3
	ip -n s3 address add "$net.80" peer "$net.81" dev eth0
	ip -n s3 link set eth0 up
	systemd-run --quiet --unit s3 ip netns exec s3 /packages/rclone serve s3 /srv/s3 --addr :443 \
		--cert /srv/s3-cert.pem --key /srv/s3-key.pem --auth-key your-key-id,your-secret-key
	until curl --silent -o /dev/null https://s3.example.org; do sleep 0.2; done
}

has_backup_fault() { [[ $(sudo px status 2>&1) == *"the daily backup has failed"* ]]; }

offsite() {
	echo "14a. copy the backup to S3, lose the host, and restore from that copy"
	if [ ! -e /packages/rclone ]; then
		echo "setup: skipped: the off-site backup needs restic, and rclone 1.65 or newer"
		return
	fi
	install /packages/restic /usr/bin
	start_s3
	member fay send "${terminal[@]}" --user fay --room general --file /etc/passwd </dev/null
	recipe 1 >>/etc/px.conf
	! systemctl start px-backup || fail "the backup succeeds without a repository"
	until has_backup_fault; do sleep 0.5; done
	bash -ec "$(recipe 2)"
	while has_backup_fault; do sleep 0.5; done
	sudo px backup /var/lib/px-backup 2>&1 | grep '^snapshot .* saved'
	no_root_data
	! grep -r px_export /srv/s3 || fail "the copy is not encrypted"

	reinstall
	recipe 1 | tail -n 4 >>/etc/px.conf
	bash -ec "$(recipe 3)"
	clients_work
	grep -rq '^root:' /var/lib/px/files || fail "the uploaded file is missing"
	systemctl start px-backup
	[ -n "$(ls /var/cache/px-backup/restic)" ] || fail "restic has no cache"
	[ "$(find /srv/s3/px-backup/snapshots -type f -newer /var/lib/px-backup/secret)" ] || fail "the restored server makes no copies"
}
