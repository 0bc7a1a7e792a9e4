package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

const secureFlags = "--url https://a.example --acme"

// setupScenario is a run of px setup on a host that prepare has brought into some state.
type setupScenario struct {
	name, config, flags string
	prepare             func(*fakeHost)
}

func setupScenarios() []setupScenario {
	serve := func(h *fakeHost) { h.serve(secureFlags) }
	return []setupScenario{
		{name: "new", flags: secureFlags},
		{name: "new-with-shard-units", config: "SHARD_OPTIONS='--retention 9d'", flags: "--url http://a.example"},
		{name: "repeat", prepare: serve},
		{name: "add-missing-setting", prepare: func(h *fakeHost) {
			serve(h)
			h.write(packageConfig, strings.Replace(h.read(packageConfig), "PX_WEB_PUSH", "#", 1))
			h.systemctl("restart", "px-machine")
		}},
		{name: "grow", config: "SHARD_OPTIONS='--retention 9d'", flags: "--machine 10.0.0.1", prepare: serve},
		{name: "token", flags: "--machine 10.0.0.1", prepare: func(h *fakeHost) { h.serve(secureFlags + " --machine 10.0.0.1") }},
		{name: "token-in-cluster", flags: "--machine 10.0.0.1", prepare: (*fakeHost).replicate},
		{name: "join", flags: "--join TOKEN", prepare: func(h *fakeHost) {
			h.offer.ClientSecret, h.offer.S3Secret = "hush", "key"
			h.offer.Variables["PX_S3_URL"], h.offer.Variables["PX_S3_ACCESS_KEY"] = "https://s3.example/chat", "id"
		}},
		{name: "replace", flags: "--join TOKEN --replaces m3"},
		{name: "recover", flags: "--recover", prepare: (*fakeHost).replicate},
		{name: "restore", flags: "--restore BACKUP", prepare: func(h *fakeHost) {
			h.saveBackup("PX_WEB_URL=https://a.example\nWEB_OPTIONS=--listen 10.9.9.9:443 --acme\nPX_MACHINE=10.9.9.9")
		}},
		{name: "change-domain", flags: "--url https://b.example", prepare: serve},
		{name: "retire-domain", flags: "--retire-url https://a.example", prepare: func(h *fakeHost) {
			serve(h)
			h.check(h.setup("--url https://b.example"))
		}},
	}
}

func (s setupScenario) host(t *testing.T) *fakeHost {
	h := newFakeHost(t, s.config)
	if s.prepare != nil {
		s.prepare(h)
	}
	return h
}

// TestSetupPlans compares the plans with testdata/setup-plans.txt, which -update rewrites.
func TestSetupPlans(t *testing.T) {
	t.Parallel()
	var got strings.Builder
	for _, s := range setupScenarios() {
		h := s.host(t)
		h.check(h.setup(s.flags))
		got.WriteString(strings.TrimSpace("# "+s.name+": px setup "+s.flags) + "\n" + h.describePlan() + "\n")
	}
	path := filepath.Join("testdata", "setup-plans.txt")
	if *updateReferences {
		if err := os.WriteFile(path, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(path); got.String() != string(want) {
		t.Errorf("the plans differ from %s (%v); if that is intended, run this test with -update. They are:\n%s", path, err, &got)
	}
}

func TestSetupIsFinishedByARepeatAfterEveryStep(t *testing.T) {
	t.Parallel()
	scenarios := setupScenarios()
	for _, s := range testlevel.Size(t, scenarios[:1], scenarios) {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			whole := s.host(t)
			whole.check(whole.setup(s.flags))
			for steps := 1; steps < len(whole.plan); steps++ {
				h := s.host(t)
				h.stopAfter = steps
				h.check(h.setup(s.flags))
				if err := h.setup(s.flags); err != nil {
					t.Errorf("after %v, the repeat fails: %v", whole.plan[steps-1], err)
				} else if got, want := h.describe(), whole.describe(); got != want {
					t.Fatalf("after %v, the repeat leaves:\n%s\nwant:\n%s", whole.plan[steps-1], got, want)
				}
			}
		})
	}
}

func TestRecoveryKeepsTheOldData(t *testing.T) {
	t.Parallel()
	h := newFakeHost(t, "PX_PUSH_TOKEN_FILE=/var/lib/px/own/tokens")
	h.replicate()
	h.write(fakeData+"own/tokens", "tokens")
	h.check(h.setup("--recover"))
	for path, want := range (values{
		"old-m1/store/replica": "used", "old-m1/secret": fakeSecret, "old-m1/names": "cache", "old-m1/export/rooms.jsonl": "",
		"store/replica": "", "names": "", "secret": fakeSecret, "acme/key": "key", "own/tokens": "tokens",
	}) {
		if got := h.read(fakeData + path); got != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
}
