package accounts

import (
	"maps"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
)

func TestStoredSettingsChange(t *testing.T) {
	d, at := New(), time.UnixMilli(1000)
	type all = map[string]StoredSetting
	hosts := StoredSetting{Value: "ntfy.lan:2586,::1/128", Changed: 1000}
	for _, step := range []struct {
		change string
		want   all
	}{
		{"set push-host ntfy.lan:2586,::1/128", all{"push-host": hosts}},
		{"set retention 30d", all{"push-host": hosts, "retention": {"30d", 1000, false}}},
		{"suspend retention web-push", all{"push-host": hosts, "retention": {"30d", 1000, true}}},
		{"resume", all{"push-host": hosts, "retention": {"30d", 1000, false}}},
		{"suspend retention", all{"push-host": hosts, "retention": {"30d", 1000, true}}},
		{"set retention 9d", all{"push-host": hosts, "retention": {"9d", 1001, false}}},
		{"reset retention", all{"push-host": hosts, "retention": {"", 1002, false}}},
	} {
		applyAt(d, at, serverChange(comms.ChangeSettings, step.change))
		applyAt(d, at, serverChange(comms.SetTeamName, step.change[:5])) // Other changes must preserve the tokens.
		if got := d.StoredSettings().ByName(); !maps.Equal(got, step.want) {
			t.Errorf("after %q: got %v, want %v", step.change, got, step.want)
		}
	}
}

func TestInvalidSettingChangesAreRejected(t *testing.T) {
	for _, change := range []comms.ChangeName{
		serverChange(comms.ChangeSettings, ""),
		serverChange(comms.ChangeSettings, "set retention"),
		serverChange(comms.ChangeSettings, "set a:b c"),
		serverChange(comms.ChangeSettings, "reset retention 30d"),
		serverChange(comms.ChangeSettings, "resume retention"),
		serverChange(comms.ChangeSettings, "set push-host "+strings.Repeat("x", maxStoredSettings)),
		serverChange(comms.SetAccess, "private config:retention:1:1h"),
		serverChange(comms.FinishSetup, "config:retention:1:1h Team"),
	} {
		if _, err := New().Change(change, time.Now()); err == nil {
			t.Errorf("%s %.40q was accepted", change.Do, change.Value)
		}
	}
}

// No value may change another part of the server's settings.
func FuzzStoredSetting(f *testing.F) {
	f.Add("30d")
	f.Add("a public\nconfig:retention:1:1h %zz")
	f.Fuzz(func(t *testing.T, value string) {
		fact, err := New().Change(serverChange(comms.ChangeSettings, "set push-host "+value), time.UnixMilli(1))
		if err != nil {
			return
		}
		got := serverSettings{}.with(fact.Value)
		want := map[string]StoredSetting{"push-host": {Value: value, Changed: 1}}
		if !maps.Equal(got.stored.ByName(), want) || got != (serverSettings{stored: got.stored}) {
			t.Errorf("got %+v, want only %v", got, want)
		}
	})
}
