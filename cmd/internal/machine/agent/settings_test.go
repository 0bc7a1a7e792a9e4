package agent

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/testkit/testwait"
)

func TestJoiningMachineInheritsAllButRiskySettings(t *testing.T) {
	t.Parallel()
	cfg := configFor(t, t.TempDir())
	cfg.Flags = map[string]string{"retention": "30d", "rate-limit": "5"}
	first := startWith(t, cfg, Options{Addr: freeAddr(t), NewCluster: true})
	second := first.join(t)
	t.Logf("the second machine has stopped: %v", second.stop())
	second = startWith(t, configFor(t, second.cfg.Data), Options{})
	if got, want := second.file.State().Settings, (machine.Settings{"rate-limit": "5"}); !maps.Equal(got, want) {
		t.Errorf("the second machine has saved %v, want %v", got, want)
	}
	testwait.Until(t, "the first machine has the second's report", func() bool {
		reported := first.clusterSettings()[second.Self().Name]
		return reported["rate-limit"] == "5" && reported["retention"] == "off"
	})
}

func TestConflictingSettingsRejectAJoin(t *testing.T) {
	t.Parallel()
	first := startMachine(t, t.TempDir(), Options{Addr: freeAddr(t), NewCluster: true})
	<-first.Ready()
	for want, joining := range map[string]app.Config{
		"--retention differs (1h here; off on":     {Flags: map[string]string{"retention": "1h"}},
		"--file-space differs (off here; 1GB on":   {Flags: map[string]string{"file-space": "off"}},
		"--tls-cert differs (set here; not set on": {TLS: app.TLS{Cert: "cert.pem", Key: "key.pem"}},
		"must also serve TLS":                      {TLS: app.TLS{CA: "ca.pem"}},
	} {
		joining.Data, joining.Logger = filepath.Join(t.TempDir(), "data"), first.logger
		_, err := New(t.Context(), joining, Options{Addr: freeAddr(t), Token: first.token(time.Hour)})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got error %v, want one with %q", err, want)
		}
		if _, err := os.Stat(joining.Data); err == nil {
			t.Errorf("%s: the data directory was created", want)
		}
	}
}

func TestSettingsNeverFallBackSilently(t *testing.T) {
	t.Parallel()
	const missing = ""
	for name, test := range map[string]struct {
		inherited machine.Settings
		flags     []string // --rate-limit at each start
		want      string
		warns     bool // at the last start
	}{
		"repeated":      {machine.Settings{"rate-limit": "30"}, []string{"30", missing}, "30", false},
		"changed":       {machine.Settings{"rate-limit": "30"}, []string{missing, "1", missing}, "1", false},
		"turned off":    {machine.Settings{"rate-limit": "30"}, []string{"off", missing}, "off", false},
		"not inherited": {nil, []string{"1", missing}, "50", true},
		"never set":     {nil, []string{missing, missing}, "50", false},
	} {
		dir := t.TempDir()
		must(t, machine.State{Name: "m1", Roster: machine.NewRoster("m1", "127.0.0.1:1"), Settings: test.inherited}.Save(dir))
		var got string
		var warned bool
		for _, flag := range test.flags {
			cfg, log := loggedConfig(dir)
			if flag != missing {
				cfg.Flags = map[string]string{"rate-limit": flag}
			}
			state, err := machine.Load(dir)
			must(t, err)
			a := &Agent{cfg: cfg, logger: cfg.Logger, file: machine.NewFile(dir, *state)}
			must(t, a.inheritSettings())
			got, warned = (*a.settings.Load())["rate-limit"], log.has("--rate-limit was set at the last start")
		}
		if got != test.want || warned != test.warns {
			t.Errorf("%s: got %s and warning %t, want %s and %t", name, got, warned, test.want, test.warns)
		}
	}
}
