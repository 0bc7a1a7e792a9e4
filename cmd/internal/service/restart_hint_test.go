package service

import "testing"

func TestSystemdStartCommand(t *testing.T) {
	t.Parallel()
	for groups, want := range map[string]string{
		"0::/system.slice/system-px\\x2dshard.slice/px-shard@s1.service\n":        "systemctl start px-shard@s1",
		"0::/user.slice/user-1000.slice/user@1000.service/app.slice/px.service\n": "systemctl --user start px",
		"2:cpu:/\n1:name=systemd:/system.slice/a\\x2db.service\n":                 `systemctl start 'a\x2db'`,
		"0::/user.slice/user-1000.slice/session-3.scope\n":                        "",
	} {
		if got := systemdStartCommand(groups); got != want {
			t.Errorf("%q: got %q, want %q", groups, got, want)
		}
	}
}
