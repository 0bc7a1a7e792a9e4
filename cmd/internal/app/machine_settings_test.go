package app

import (
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/settings"
	"positivity-exchange/comms/server/accounts"
)

func inherit(t *testing.T, c Config, saved machine.Settings) Config {
	t.Helper()
	c, err := c.Inherit(saved)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// The texts are compared between releases, and stored in machine.json.
func TestSettingsSurviveTwoJoins(t *testing.T) {
	first := Config{WebURL: "https://chat.example.org", Flags: settings.Values{
		"retention": "30d", "private-retention": "1d", "anonymous-read": "on",
		"file-space": "off", "rate-limit": "50", "limit-exempt": "192.0.2.0/24,off", "web-push": "on", "push-delay": "1.5s",
	}}
	want := machine.Settings{
		"file-space": "off", "rate-limit": "50", "limit-exempt": "192.0.2.0/24,off", "web-push": first.WebURL, "push-delay": "1.5s",
	}
	second := inherit(t, Config{WebURL: "http://10.0.0.2"}, first.InheritableSettings())
	third := inherit(t, Config{}, second.InheritableSettings())
	for _, c := range []Config{first, second, third} {
		if got := c.InheritableSettings(); !maps.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

func TestGivenFlagsOverrideInheritedSettings(t *testing.T) {
	saved := machine.Settings{"push-delay": "invalid", "rate-limit": "5", "of-a-newer-release": "on"}
	got := inherit(t, Config{Flags: settings.Values{"push-delay": "2s"}}, saved).SavedSettings()
	if want := (machine.Settings{"push-delay": "2s", "rate-limit": "5"}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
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
	if got, want := second.InitialSettings()["rooms"], first.InitialSettings()["rooms"]; got != want || got == settings.BuiltInRooms {
		t.Errorf("the second machine reports %q, and the first %q", got, want)
	}
}

func TestMachinesReportOnlyWhatAFlagCanContradict(t *testing.T) {
	stored := settings.Cluster{Stored: map[string]accounts.StoredSetting{"retention": {Value: "9d", Changed: 1}}}
	for _, test := range []struct {
		cluster    settings.Cluster
		node       settings.Node
		name, want string
	}{
		{settings.Cluster{}, settings.Node{Role: settings.Router}, "retention", "off"},
		{stored, settings.Node{Role: settings.Router}, "retention", ""},
		{settings.Cluster{}, settings.Node{Role: settings.Shard}, "file-space", ""},
		{settings.Cluster{}, settings.Node{Role: settings.Router}, "anonymous-read", ""},
		{settings.Cluster{}, settings.Node{Role: settings.Router | settings.WebhookPort}, "anonymous-read", "off"},
		{settings.Cluster{}, settings.Node{Role: settings.Router, Flags: settings.Values{"anonymous-read": "on"}}, "anonymous-read", "on"},
	} {
		if got := reportedSettings(test.cluster, test.node)[test.name]; got != test.want {
			t.Errorf("%s of %+v: got %q, want %q", test.name, test.node, got, test.want)
		}
	}
}
