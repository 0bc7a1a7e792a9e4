package main

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/membership"
)

// machineDir returns the data directory of a machine in a replicated cluster.
func machineDir(t *testing.T, noStore bool) string {
	dir, roster := t.TempDir(), machine.NewRoster("m000001", "10.0.0.1:8080")
	roster.Replicated = true
	roster = roster.With(machine.Member{Name: "m000002", Addr: "10.0.0.2:8080", Order: 2, Version: 1, NoStore: noStore})
	if err := (machine.State{Name: "m000002", Cluster: membership.DefaultCluster, Roster: roster}).Save(dir); err != nil {
		t.Fatal(err)
	}
	return dir
}

// unusedFlags returns the flags of which a command line warns. The server does not start.
func unusedFlags(t *testing.T, line string) (names []string) {
	t.Helper()
	var warnings strings.Builder
	app := newApp()
	app.ErrWriter = &warnings
	args := strings.Fields("px " + line)
	command := app.Command(args[1])
	command.Before, command.Action = nil, withConfigCheck(func(*cli.Context) error { return nil })
	if err := cmdline.Run(t.Context(), app, args); err != nil {
		t.Fatalf("px %s: %v", line, err)
	}
	for _, match := range regexp.MustCompile(`--(\S+) has no effect`).FindAllStringSubmatch(warnings.String(), -1) {
		names = append(names, match[1])
	}
	return names
}

// TestServerFlagsWorkOrWarnInEachRole passes each flag to each role. A new flag must be added to one of the groups.
func TestServerFlagsWorkOrWarnInEachRole(t *testing.T) {
	const (
		everywhere = "data rooms web-url log-level log-format check-config env-file secret-file advertise gossip join " +
			"limit-exempt store tls-cert tls-key tls-ca s3-url name shards http no-client backup restore new-cluster " +
			"machine peers join-file no-store web-push web-push-host push-host push-delay push-token-file "
		router = "public behind-proxy webhook-listen webhook-url file-space ssh setup web "
		shard  = "retention private-retention rate-limit presence-limit "
		sqlite = "local-disk no-fence-kill sync "
		// These require another flag, which the roles below omit unless they name it.
		web    = "web-http old-url preview-host pprof max-sessions trusted-proxy acme oidc-issuer "
		signOn = "oidc-previous-issuer oidc-client-id oidc-client-secret-file oidc-scopes oidc-allow oidc-operator oidc-external "
		nats   = "nats-creds nats-nkey nats-ca nats-cert nats-key nats-replicas nats-monitor nats-tls-first " +
			"nats-inbox-prefix nats-domain nats-stream-size "
		s3        = "s3-region s3-access-key s3-secret-key-file "
		inherited = "anonymous-read " // Other machines may have the port that this requires.
		dependent = web + signOn + nats + s3 + "acme-directory nats-read-cache user "
		others    = "listen cluster replaces"
	)
	known := strings.Fields(everywhere + router + shard + sqlite + inherited + dependent + others)
	token := machine.NewToken(membership.NewSecret(), time.Now().Add(time.Hour), []machine.Addr{"10.0.0.1:8080"}).Encode()
	t.Setenv("PX_DATA", t.TempDir())
	for _, role := range []struct{ name, line, unused string }{
		{"one process", "up --no-client", dependent + inherited},
		{
			"one process with all features",
			"up --no-client --web :1 --acme --oidc-issuer x --s3-url x --web-push --webhook-listen :2 --store nats://x",
			"user local-disk no-fence-kill",
		},
		{"router", "router", dependent + inherited + shard + "no-fence-kill"},
		{"router on NATS", "router --store nats://x", s3 + inherited + shard + "no-fence-kill local-disk nats-read-cache"},
		{"shard", "shard", dependent + inherited + "file-space"},
		{"shard on NATS", "shard --store nats://x", s3 + inherited + "file-space no-fence-kill local-disk"},
		{"first machine", "up --machine 10.0.0.1", dependent},
		{"joining machine", "up --join " + token, dependent + sqlite + "cluster"},
		{"joining machine without a store", "up --no-store --join " + token, dependent + sqlite + router + "anonymous-read listen cluster"},
		{"machine", "up --data " + machineDir(t, false), dependent + sqlite + "cluster replaces"},
		{"machine without a store", "up --data " + machineDir(t, true), dependent + sqlite + router + "anonymous-read " + others},
		{"shard on a machine", "shard --data " + machineDir(t, false), dependent + sqlite + "file-space cluster"},
	} {
		t.Run(role.name, func(t *testing.T) {
			if got := unusedFlags(t, role.line); got != nil {
				t.Errorf("got warnings of %v, want none", got)
			}
			for _, flag := range newApp().Command(strings.Fields(role.line)[0]).Flags {
				name, value := flag.Names()[0], "=1"
				if !slices.Contains(known, name) {
					t.Errorf("--%s is in none of this test's groups", name)
				}
				if _, isDuration := flag.(*cli.DurationFlag); isDuration {
					value = "=1s"
				}
				if slices.Contains([]string{"check-config", "env-file", "data"}, name) { // These take effect at once.
					continue
				}
				got := slices.Contains(unusedFlags(t, role.line+" --"+name+value), name)
				if want := slices.Contains(strings.Fields(role.unused), name); got != want {
					t.Errorf("--%s: got a warning: %t, want %t", name, got, want)
				}
			}
		})
	}
}

func TestOnlyTheCommandLineCausesWarnings(t *testing.T) {
	t.Setenv("PX_DATA", filepath.Join(t.TempDir(), "data"))
	config := writeEnvFile(t, "PX_RATE_LIMIT=5")
	for line, want := range map[string][]string{
		"router --env-file " + config:                nil,
		"router --rate-limit 6 --env-file " + config: {"rate-limit"},
		"router --rate-limit 6":                      {"rate-limit"},
		"up --web-http off --acme=false":             nil,
	} {
		if got := unusedFlags(t, line); !slices.Equal(got, want) {
			t.Errorf("px %s: got warnings of %v, want %v", line, got, want)
		}
	}
}
