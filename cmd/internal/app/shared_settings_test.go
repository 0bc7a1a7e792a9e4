package app

import (
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/shard/push"
)

func inherit(t *testing.T, c Config, settings machine.Settings) Config {
	t.Helper()
	c, err := c.Inherit(settings)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// The texts are compared between releases, and stored in machine.json.
func TestSettingsSurviveTwoJoins(t *testing.T) {
	hosts, _ := push.ParseHosts([]string{"NTFY.lan:2586", "10.0.0.7", "10.1.0.0/16"})
	office := netip.MustParsePrefix("192.0.2.0/24")
	for _, test := range []struct {
		first       Config
		flag, value string
	}{
		{Config{Retention: 30 * day}, "retention", "30d"},
		{Config{Retention: 36 * time.Hour}, "retention", "36h"},
		{Config{Retention: 90 * time.Minute}, "retention", "90m"},
		{Config{GivenFlags: []string{"retention"}}, "retention", "off"},
		{Config{FileSpace: -1}, "file-space", "off"},
		{Config{FileSpace: DefaultFileSpace}, "file-space", "1GB"},
		{Config{FileSpace: 1536 << 20}, "file-space", "1536MB"},
		{Config{FileSpace: 1001}, "file-space", "1001B"},
		{Config{RateLimit: -1}, "rate-limit", "off"},
		{Config{RateLimit: DefaultRateLimit, GivenFlags: []string{"rate-limit"}}, "rate-limit", "50"},
		{Config{PresenceLimit: 7}, "presence-limit", "7"},
		{Config{LimitExempt: []netip.Prefix{}}, "limit-exempt", "off"},
		{Config{LimitExempt: []netip.Prefix{office}}, "limit-exempt", "192.0.2.0/24,off"},
		{Config{LimitExempt: append(limits.Loopback(), office)}, "limit-exempt", "127.0.0.0/8,192.0.2.0/24,::1/128"},
		{Config{AnonymousRead: true}, "anonymous-read", "on"},
		{Config{GivenFlags: []string{"anonymous-read"}}, "anonymous-read", "off"},
		{Config{PushHosts: hosts}, "push-host", "10.0.0.7,10.0.0.7/32,10.1.0.0/16,ntfy.lan:2586"},
		{Config{WebPushURL: "https://chat.example.org"}, "web-push", "https://chat.example.org"},
		{Config{WebPushHosts: hosts}, "web-push-host", "10.0.0.7,10.0.0.7/32,10.1.0.0/16,ntfy.lan:2586"},
		{Config{PushDelay: 1500 * time.Millisecond}, "push-delay", "1.5s"},
	} {
		want := machine.Settings{test.flag: test.value}
		second := inherit(t, Config{}, test.first.InheritableSettings())
		third := inherit(t, Config{}, second.InheritableSettings())
		for _, c := range []Config{test.first, second, third} {
			if got := c.InheritableSettings(); !maps.Equal(got, want) {
				t.Errorf("got %v, want %v", got, want)
			}
			if c.limits() != test.first.limits() || c.FileSpace != test.first.FileSpace || c.RateLimit != test.first.RateLimit {
				t.Errorf("%v: got %+v, want %+v", want, c, test.first)
			}
		}
	}
}

func TestGivenFlagsOverrideInheritedSettings(t *testing.T) {
	inherited := machine.Settings{"retention": "30d", "rate-limit": "5", "of-a-newer-release": "on"}
	got := inherit(t, Config{GivenFlags: []string{"retention"}}, inherited)
	if got.Retention != 0 || got.RateLimit != 5 {
		t.Errorf("got retention %v and rate limit %d, want 0 and 5", got.Retention, got.RateLimit)
	}
	for _, value := range []string{"", "d", "-1d", "soon"} {
		if _, err := (Config{}).Inherit(machine.Settings{"retention": value}); err == nil || !strings.Contains(err.Error(), "--retention") {
			t.Errorf("retention %q: got error %v", value, err)
		}
	}
}

func TestDefaultRoomsAreInherited(t *testing.T) {
	path := filepath.Join(t.TempDir(), "rooms.json")
	if err := os.WriteFile(path, []byte(`[{"name": "ops", "description": "Alerts"}]`), 0o600); err != nil {
		t.Fatal(err)
	}
	first := inherit(t, Config{RoomsFile: path}, nil)
	second := inherit(t, Config{}, first.InheritableSettings())
	want, _ := Config{RoomsFile: path}.rooms()
	if got, err := second.rooms(); err != nil || len(got) != 1 || !reflect.DeepEqual(got, want) {
		t.Errorf("got rooms %v, %v; want %v", got, err, want)
	}
	found := machine.Disagreements(map[string]machine.Settings{
		"m1": first.EffectiveSettings(true), "m2": second.EffectiveSettings(true), "m3": Config{}.EffectiveSettings(false),
	})
	if len(found) != 1 || !strings.HasSuffix(found[0].Values, " on m1, m2; the built-in list on m3") {
		t.Errorf("got disagreements %v", found)
	}
}

func TestAnonymousReadIsComparedOnlyWhereItMatters(t *testing.T) {
	for _, test := range []struct {
		config Config
		want   string
	}{{Config{}, ""}, {Config{WebhookListen: ":8082"}, "off"}, {Config{AnonymousRead: true}, "on"}} {
		if got := test.config.EffectiveSettings(true)["anonymous-read"]; got != test.want {
			t.Errorf("%+v: got %q, want %q", test.config, got, test.want)
		}
	}
}
