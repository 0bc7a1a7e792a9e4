package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
)

// writeEnvFile writes a file for --env-file, and removes the variables that loading it may set when the test ends.
func writeEnvFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "px.conf")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"PX_RATE_LIMIT", "PX_RATE_LIMIT", "PX_CLUSTER"} {
		t.Setenv(name, "")
		os.Unsetenv(name)
	}
	return path
}

func TestFlagsOverrideEnvironmentOverridesFile(t *testing.T) {
	for _, c := range []struct{ file, variable, flag, want string }{
		{"PX_RATE_LIMIT=1", "", "", "1"},
		{"PX_RATE_LIMIT=1", "", "", "1"},
		{"PX_RATE_LIMIT=1", "PX_RATE_LIMIT", "", "2"},
		{"PX_RATE_LIMIT=1", "PX_RATE_LIMIT", "", "2"},
		{"PX_RATE_LIMIT=1", "PX_RATE_LIMIT", "--rate-limit 3", "3"},
	} {
		path := writeEnvFile(t, c.file)
		if c.variable != "" {
			t.Setenv(c.variable, "2")
		}
		if got := flagValue(t, "shard", "rate-limit", c.flag+" --env-file "+path); got != c.want+"[]" {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestCheckConfig(t *testing.T) {
	data := filepath.Join(t.TempDir(), "data")
	t.Setenv("PX_DATA", data)
	t.Setenv("PX_LISTEN", "127.0.0.1:0")
	missing, secret := filepath.Join(t.TempDir(), "missing"), writeEnvFile(t, strings.Repeat("0123456789abcdef", 4))
	for line, problem := range map[string]string{
		"up --web-push --web-url https://chat.example.org": "",
		"up --web-push --web-url http://chat.example.org":  "--web-push requires --web-url with https",
		"up --web-push": "--web-push requires --web-url with https",
		"up --http off --ssh off --webhook-listen off --push-host off --retention off --rate-limit off --limit-exempt off": "",
		"shard --name s1 --secret-file " + secret: "",
		"router":                       "",
		"ssh --secret-file " + secret:  "",
		"shard":                        "requires --name",
		"router --rate-limit fast":     "--rate-limit",
		"up --retention 1m":            "--retention",
		"router --rooms " + missing:    missing,
		"up --secret-file " + missing:  missing,
		"router --env-file " + missing: missing,
		"ssh":                          "no cluster secret",
		"ssh --secret-file " + secret + " --host-key " + missing: missing,
		"up --tls-cert " + secret + " --tls-key " + secret:       "--tls-cert",
		"router --tls-cert " + secret + " --tls-key " + secret:   "not in PEM format", // as the server would report
	} {
		out, err := outputOf(t, line+" --check-config")
		if problem == "" && (err != nil || out != "the configuration is valid\n") || problem != "" && (err == nil || !strings.Contains(err.Error(), problem)) {
			t.Errorf("px %s: got %q, %v; want the problem %q", line, out, err, problem)
		}
	}
	if _, err := os.Stat(data); err == nil {
		t.Error("the check created the data directory")
	}
}

func TestCheckConfigReadsOptionLines(t *testing.T) {
	t.Setenv("PX_DATA", filepath.Join(t.TempDir(), "data"))
	t.Setenv("PX_RETENSION", "")
	for _, c := range []struct{ command, file, problem, warning string }{
		{"router", `ROUTER_OPTIONS="--listen 127.0.0.1:0"` + "\nSSH_OPTIONS='--listen :22'\nTZ=UTC", "", ""},
		{"router", `ROUTER_OPTIONS="--lisen 127.0.0.1:0"`, "ROUTER_OPTIONS", ""},
		{"router", `ROUTER_OPTIONS="--check-config=false --rate-limit 5"`, "", ""},
		{"router", `ROUTER_OPTIONS="--help"`, "ROUTER_OPTIONS", ""},
		{"router", `ROUTER_OPTIONS="--rooms '/no such file'"`, "/no such file", ""},
		{"router --rate-limit 5", `ROUTER_OPTIONS="--rate-limit fast"`, "", ""},
		{"router --rate-limit fast", `ROUTER_OPTIONS="--http off"`, "--rate-limit", ""},
		{"router", `SHARD_OPTIONS="--retention 1m"`, "SHARD_OPTIONS", ""},
		{"router", `SHARD_OPTIONS="--rooms /missing"`, "", "SHARD_OPTIONS cannot start"},
		{"shard --name s2", `WEB_OPTIONS="--acme"`, "WEB_OPTIONS", ""},
		{"up", `SSH_OPTIONS="2222"`, "SSH_OPTIONS", ""},
		{"router", `MACHINE_OPTIONS="--shards 0"`, "MACHINE_OPTIONS", ""},
		{"router", "PX_RETENSION=90d", "", "PX_RETENSION is unknown, and has no effect; did you mean PX_RETENTION?"},
		{"router", "ROUTER_OPTION=x", "", "did you mean ROUTER_OPTIONS?"},
		{"router", "px_retention=90d", "", "px_retention is unknown"},
		{"router", "PX_RATE_LIMIT=5", "", ""},
		{"router", "\ufeffPX_RATE_LIMIT=5", "", "byte order mark"},
	} {
		os.Unsetenv("PX_RETENSION")
		var out, warnings strings.Builder
		app := newApp()
		app.Writer, app.ErrWriter = &out, &warnings
		args := strings.Fields("px " + c.command + " --check-config --env-file")
		err := cmdline.Run(t.Context(), app, append(args, writeEnvFile(t, c.file)))
		if (err == nil) != (c.problem == "") || err != nil && !strings.Contains(err.Error(), c.problem) {
			t.Errorf("%+v: got the error %v", c, err)
		}
		if isValid := out.String() == "the configuration is valid\n"; isValid != (err == nil) {
			t.Errorf("%+v: got %q with the error %v", c, out.String(), err)
		}
		got := regexp.MustCompile(`.* PX_(LONG|SOAK) .*\n`).ReplaceAllString(warnings.String(), "")
		if !strings.Contains(got, c.warning) || c.warning == "" && got != "" {
			t.Errorf("%+v: got the warnings %q", c, got)
		}
	}
}

// flagValue parses a command with args, and returns the value of a flag.
func flagValue(t *testing.T, command, flag, args string) (value string) {
	t.Helper()
	app, name := newApp(), cmdline.FlagName(flag)
	app.Command(command).Before = nil
	app.Command(command).Action = func(c *cli.Context) error {
		value = fmt.Sprint(c.String(name), c.StringSlice(name))
		return nil
	}
	if err := cmdline.Run(t.Context(), app, strings.Fields(cmdline.Spelling(command)+" "+args)); err != nil {
		t.Fatalf("px %s %s: %v", command, args, err)
	}
	return value
}
