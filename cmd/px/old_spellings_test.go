package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/resources/testkit/testlevel"
)

// standardOutputOf runs a command line in this process, and returns its standard output. It redirects the standard
// streams, so its callers cannot be parallel.
func standardOutputOf(t *testing.T, line string) (string, error) {
	t.Helper()
	dir, streams := t.TempDir(), map[string]**os.File{"in": &os.Stdin, "out": &os.Stdout, "errors": &os.Stderr}
	for name, stream := range streams {
		f, err := os.Create(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		defer func(original *os.File) {
			*stream = original
			f.Close()
		}(*stream)
		*stream = f
	}
	err := cmdline.Run(t.Context(), newApp(), strings.Fields("px "+line))
	out, readErr := os.ReadFile(filepath.Join(dir, "out"))
	return string(out), errors.Join(err, readErr)
}

// TestOldCommandsBesideNewOnes runs each old spelling for the user olga, and its new spelling for nina. The old output
// is that of the release ff2c34e2.
func TestOldCommandsBesideNewOnes(t *testing.T) {
	if testing.Short() {
		t.Skip("runs a cluster")
	}
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_STATE_HOME", "")
	router, data := startWebhookCluster(t)
	t.Setenv("PX_ROUTER", router)
	t.Setenv("PX_DATA", data)
	mustRun(t, "user", "register", "first")
	mustRun(t, "create", "ops")
	const code, same = `\w{4}-\w{4}-\w{4}\n`, "same"
	steps := []struct{ old, new, oldOutput, newOutput string }{
		{"people claim @x", "user register @x", "@x is your own name from now on; it takes the key on this computer\n", "registered @x; .*\n"},
		{"people unclaim @x", "user unregister @x", "@x is free again\n", "unregistered @x\n"},
		{"people claim @ --why unused --places 2", "user register @", "@ is your own name .*\n", "registered @; .*\n"},
		{"people on", "user enable-accounts", "names can be claimed here already\n", "accounts are already enabled\n"},
		{"people device @", "device add @", code, same},
		{"hook @ ops --log-level warn", "webhook create @ --room ops", `http://\S+\n`, same},
		{"people devices @", "device list @", `.*this one\nhook-\S+ +speaks in #ops, added .*\n`, `.*this device\nhook-\S+ +posts to #ops, added .*\n`},
		{"people remove @ HOOK", "device remove @ HOOK", `hook-\S+ cannot log in or speak as @ any more, and is put out within seconds\n`, `revoked hook-\S+ of @; .*\n`},
		{"people appoint @", "operator add @", "", same},
		{"people keep @bot", "user reserve @bot", "", same},
		{"people --why spam block @eve", "user --reason spam block @eve", "", same},
		{"people list", "user list", `(?s).*@ +1 key, operator\n@bot +kept for programs without a key\n@eve +blocked\n.*`, `(?s).*@ +1 device, operator\n@bot +reserved for .*\n@eve +blocked\n.*`},
		{"people unblock @eve", "user unblock @eve", "", same},
		{"people unkeep @bot", "user unreserve @bot", "", same},
		{"people dismiss @", "operator remove @", "", same},
		{"people export @", "user export @", `(?s)\{"room":.*`, same},
		{"people delete @", "user delete @", "somebody with the cluster's secret finishes it, with px people delete @; .*\n", "requested deletion; .*\n"},
		{"people undelete @", "user undelete @", "@ stays\n", "cancelled the deletion of @\n"},
		{"people arrivals", "user logins", `(?s).* @ +new name\n.*`, `(?s).* @ +new account\n.*`},
		{"people invite --places 3", "invite --uses 3", code, same},
		{"people invite list", "invite list", `(?s)ID +BY .*0 of 3 .*`, same},
		{"people invite revoke CODE", "invite revoke CODE", "the invitation is revoked\n", same},
		{"people door shut --young 2h", "registration closed --min-age 2h", "", same},
		{"people door", "registration", "shut\n", `closed \(minimum account age 2h\)\n`},
		{"people door open", "registration open", "", same},
		{"room ops owner @", "room --room ops owner @", "", same},
		{"room ops none @", "room ops reset @", "", same},
		{"room ops history 2d", "room ops retention 2d", "", same},
		{"room ops guests no", "room ops speak names", "", same},
		{"room ops", "room --room ops", `(?s)owners +nobody\n.*all but guests\nhistory +48 hours\n`, same},
		{"people code @", "user recover @", code, same},
		{"people out @", "purge @", "1 name put out\n", "purged 1 user\n"},
		{"secret change", "secret rotate", "the former secret opens nothing any more; px audit shows what was done with it\n", "rotated the secret; .*\n"},
	}
	printed := map[string]string{} // by user and placeholder: the last webhook name and code that a command printed
	for _, step := range steps {
		if step.newOutput == same {
			step.newOutput = step.oldOutput
		}
		for _, run := range [][3]string{{"olga", step.old, step.oldOutput}, {"nina", step.new, step.newOutput}} {
			user := run[0]
			fill := strings.NewReplacer("@", user, "HOOK", printed[user+"HOOK"], "CODE", printed[user+"CODE"])
			want := regexp.MustCompile("^(?:" + fill.Replace(run[2]) + ")$")
			got := eventualOutputOf(t, fill.Replace(run[1]), want)
			for placeholder, pattern := range map[string]string{"HOOK": `(?m)^hook-\S+`, "CODE": "^" + code} {
				if value := regexp.MustCompile(pattern).FindString(got); value != "" {
					printed[user+placeholder] = value
				}
			}
		}
	}
	for _, a := range cmdline.Aliases {
		old := strings.Replace(a.Old, "room ", "room ops ", 1) + " "
		if a.IsCommand() && !slices.ContainsFunc(steps, func(s struct{ old, new, oldOutput, newOutput string }) bool {
			return strings.HasPrefix(strings.Replace(s.old, "--why spam ", "", 1)+" ", old)
		}) {
			t.Errorf("px %s was not run", a.Old)
		}
	}
}

// TestOldFlagsBesideNewOnes sets every renamed flag of every command, and its variable, in both spellings.
func TestOldFlagsBesideNewOnes(t *testing.T) {
	testlevel.Sequential(t)
	commands := newApp().VisibleCommands()
	for _, a := range testlevel.Size(t, cmdline.Aliases[:2], cmdline.Aliases) {
		found := 0
		for _, command := range commands {
			f := cmdline.FindFlag(command, cmdline.FlagName(a.New))
			if !a.IsFlag() || f == nil {
				continue
			}
			found++
			value := "7"
			switch f.(type) {
			case *cli.BoolFlag:
				value = "true"
			case *cli.DurationFlag, *cli.GenericFlag:
				value = "7m"
			}
			unset, want := flagValue(t, command.Name, a.New, ""), flagValue(t, command.Name, a.New, a.New+"="+value)
			if got := flagValue(t, command.Name, a.New, a.Old+"="+value); got != want || got == unset {
				t.Errorf("px %s %s: got %s, want %s", command.Name, a.Old, got, want)
			}
			for _, name := range []string{a.Old, a.New} {
				if variable := cmdline.EnvName(cmdline.FlagName(name)); len(f.(cli.DocGenerationFlag).GetEnvVars()) > 0 {
					t.Setenv(variable, value)
					if got := flagValue(t, command.Name, a.New, ""); got != want {
						t.Errorf("%s for px %s: got %s, want %s", variable, command.Name, got, want)
					}
					os.Unsetenv(variable)
				}
			}
			if help, _ := outputOf(t, command.Name+" --help"); regexp.MustCompile(a.Old + `[^a-z-]`).MatchString(help) {
				t.Errorf("the help of px %s shows %s", command.Name, a.Old)
			}
		}
		if a.IsFlag() && found == 0 {
			t.Errorf("no command has %s", a.New)
		}
	}
	t.Setenv("PX_REQUEST_TIMEOUT", "")
	t.Setenv("PX_PATIENCE", "7m")
	if got := requestTimeout().Minutes(); got != 7 {
		t.Errorf("PX_PATIENCE: got %v minutes, want 7", got)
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

func TestOldCommandsRejectDryRunWhereItWouldBeIgnored(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"people block eve --dry-run", "room go none eve --dry-run", "user block eve --dry-run"} {
		if _, err := outputOf(t, line); !errors.Is(err, cmdline.ErrUsage) {
			t.Errorf("px %s: got %v, want a usage error", line, err)
		}
	}
}
