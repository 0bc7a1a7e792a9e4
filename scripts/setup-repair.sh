# shellcheck shell=bash disable=SC2154 # scripts/setup sets the variables
# The steps of scripts/setup that follow the manual's page "Repairing a cluster". The peers must be running.

# point_at N resolves the server's name to machine N.
point_at() { printf '127.0.0.1 localhost acme.example.org\n%s %s\n' "$net.$1" "$name" >/etc/hosts; }

# lose N kills px on a peer, and leaves only a newly installed package.
lose() {
	peer "$1" sh -ec "systemctl kill -s KILL 'px-*.service'; dpkg --purge positivity-exchange; rm -rf /var/lib/px*
		dpkg -i /packages/*.deb" >/dev/null
}

replicated() { until "$@" px machine list | grep '10 of 10 streams'; do sleep 1; done; }

# all_clients_work N checks a webhook, a terminal, a browser, a bot and an uploaded file at machine N.
all_clients_work() {
	point_at "$1"
	until fetch / 2>/dev/null; do sleep 0.5; done
	clients_work
	fetch /api/v4/posts -H "Authorization: Bearer $(cat /srv/bot)" --data "{\"channel_id\": \"general\", \"message\": \"bot $1\"}"
	browser "bot $1"
	local number
	number=$(member fay tail "${terminal[@]}" --user fay --room general --since 0 --no-follow --json | grep os-release | jq .seq)
	member fay get "${terminal[@]}" --user fay general "$number" | cmp - /etc/os-release
}

repair() {
	echo "16. replace a machine"
	local token old before
	reinstall
	point_at 1
	echo PX_RETENTION=90d >>/etc/px.conf
	rm -rf /home/fay /srv/cookies
	terminal=(--router "https://$name" --tls-ca /packages/pebble.pem)
	member fay user register "${terminal[@]}" --code "$(sudo px setup --url "https://$name" --acme)" fay
	member fay send "${terminal[@]}" --user fay --room general --file /etc/os-release hello </dev/null
	member fay bot create "${terminal[@]}" --user fay helpbot | grep -o 'pxbot_[^ ]*' >/srv/bot
	sudo px webhook create alerts general | tee /srv/hook
	browser hello gus "$(sudo px invite)"
	sed -i /^ROUTER_OPTIONS/d /etc/px.conf
	token=$(sudo px setup --machine "$net.1")
	for n in 2 3; do
		lose $n
		peer $n px setup --join "$token"
	done
	replicated sudo
	old=$(sudo px machine list | awk -v at="$net.3:8080" '$2 == at { print $1 }')
	lose 3
	before=$(systemctl show -P MainPID px-machine px-web)
	sudo px setup --machine "$net.1" >/dev/null
	token=$(sudo px machine token)
	[ "$(systemctl show -P MainPID px-machine px-web)" = "$before" ] || fail "printing a token has restarted a unit"
	! peer 3 px setup --join "$token" --replaces typo || fail "px setup replaces an unknown machine"
	! peer 3 grep ^PX_JOIN /etc/px.conf || fail "a rejected replacement has changed the configuration"
	peer 3 px setup --join "$token" --replaces "$old"
	all_clients_work 3
	replicated sudo

	echo "17. recover from one survivor, with interruptions, and grow again"
	! peer 2 px setup --recover --yes || fail "px setup recovers a machine whose cluster runs"
	old=$(sudo px machine list | awk -v at="$net.2:8080" '$2 == at { print $1 }')
	member fay send "${terminal[@]}" --user fay --room general "the last message" </dev/null
	replicated sudo
	systemctl kill -s KILL 'px-*.service'
	reinstall
	lose 3
	! peer 2 px setup --recover </dev/null || fail "px setup recovers without consent"
	peer 2 bash -c "$(declare -f interrupt); interrupt 'px setup --recover --yes' 'test -e /var/lib/px/recovery/export/files' \
		'test -e /var/lib/px/recovery/machine.json' 'test -e /var/lib/px/cluster.json'"
	peer 2 px setup --recover --yes
	all_clients_work 2
	browser "the last message"
	peer 2 px user list | grep 'fay.*operator'
	peer 2 grep '^PX_RETENTION' /etc/px.conf
	peer 2 px export --data "/var/lib/px/old-$old" - | grep "the last message" >/dev/null || fail "the old data is not usable"
	! peer 2 find /var/lib/px ! -user px | grep . || fail "these files do not belong to px"
	peer 2 systemctl start px-backup
	peer 2 px secret rotate
	token=$(peer 2 px machine token)
	sudo px setup --join "$token"
	peer 3 px setup --join "$token"
	replicated sudo
	all_clients_work 1
}
