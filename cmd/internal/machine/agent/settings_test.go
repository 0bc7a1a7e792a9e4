package agent

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/testkit/testwait"
)

func TestSettingsAreInheritedOnlyWhenJoining(t *testing.T) {
	t.Parallel()
	const month = 30 * 24 * time.Hour
	cfg := configFor(t, t.TempDir())
	cfg.Retention = month
	first := startWith(t, cfg, Options{Addr: freeAddr(t), NewCluster: true})
	second := first.join(t)
	restart := func(given ...string) {
		t.Logf("the second machine has stopped: %v", second.stop())
		cfg := configFor(t, second.cfg.Data)
		cfg.GivenFlags = given
		second = startWith(t, cfg, Options{})
	}
	restart()
	if second.cfg.Retention != month {
		t.Errorf("the second machine has retention %v, want %v", second.cfg.Retention, month)
	}
	if faults := first.settingFaults(); len(faults) > 0 {
		t.Errorf("got faults %v", faults)
	}

	restart("retention")
	restart()
	testwait.Until(t, "both machines report the disagreement", func() bool {
		return len(first.settingFaults()) == 1 && len(second.settingFaults()) == 1
	})
	restart()
	if second.cfg.Retention != 0 {
		t.Errorf("the second machine has taken over retention %v", second.cfg.Retention)
	}
}

func TestConflictingSettingsRejectAJoin(t *testing.T) {
	t.Parallel()
	first := startMachine(t, t.TempDir(), Options{Addr: freeAddr(t), NewCluster: true})
	<-first.Ready()
	for want, joining := range map[string]app.Config{
		"--retention differs (1h here; off on":     {Retention: time.Hour},
		"--file-space differs (off here; 1GB on":   {FileSpace: -1},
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
	const missing, off, day = -1, 0, 24 * time.Hour
	for name, test := range map[string]struct {
		inherited machine.Settings
		flags     []time.Duration // --retention at each start
		want      time.Duration
		warns     bool // at the last start
	}{
		"repeated":      {machine.Settings{"retention": "30d"}, []time.Duration{30 * day, missing}, 30 * day, false},
		"changed":       {machine.Settings{"retention": "30d"}, []time.Duration{missing, day, missing}, day, false},
		"turned off":    {machine.Settings{"retention": "30d"}, []time.Duration{off, missing}, off, false},
		"not inherited": {nil, []time.Duration{day, missing}, off, true},
		"never set":     {nil, []time.Duration{missing, missing}, off, false},
	} {
		dir := t.TempDir()
		must(t, machine.State{Name: "m1", Roster: machine.NewRoster("m1", "127.0.0.1:1"), Settings: test.inherited}.Save(dir))
		var got time.Duration
		var warned bool
		for _, flag := range test.flags {
			cfg, log := loggedConfig(dir)
			if flag != missing {
				cfg.Retention, cfg.GivenFlags = flag, []string{"retention"}
			}
			state, err := machine.Load(dir)
			must(t, err)
			a := &Agent{cfg: cfg, logger: cfg.Logger, file: machine.NewFile(dir, *state)}
			must(t, a.inheritSettings())
			got, warned = a.cfg.Retention, log.has("--retention was set at the last start")
		}
		if got != test.want || warned != test.warns {
			t.Errorf("%s: got retention %v and warning %t, want %v and %t", name, got, warned, test.want, test.warns)
		}
	}
}
