package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/ops/setup"
)

const (
	fakeData    = "/var/lib/px/"
	fakeEnabled = "/etc/systemd/system/multi-user.target.wants/"
	fakeSecret  = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\n"
)

// fakeToken is a token of the cluster in fakeState.
func fakeToken() string {
	return machine.NewToken([]byte(fakeSecret), time.Unix(2e9, 0), []machine.Addr{"10.0.0.2:8080"}).Encode()
}

// fakeState returns the state of the first of three machines, which has this host's address.
func fakeState() machine.State {
	roster := machine.NewRoster("m1", "10.0.0.1:8080").With(
		machine.Member{Name: "m2", Addr: "10.0.0.2:8080", Order: 2}, machine.Member{Name: "m3", Addr: "10.0.0.3:8080", Order: 3})
	roster.ID, roster.Replicated = "old", true
	return machine.State{Name: "m1", Roster: roster}
}

// fakeHost has the package in a temporary directory. The steps that change files are real. Units and storage are
// simulated: cluster.json says "private", or "used" once there is an operator.
type fakeHost struct {
	setup.Disk
	t         *testing.T
	app       *cli.App
	c         *cli.Context
	running   map[string]values // the configuration with which each unit was started
	offer     machine.Setup     // of the other machines
	others    []string          // the other machines that run
	failing   setup.Op
	stopAfter int // if positive, the number of steps after which the next run ends
	plan      []setup.Step
}

func newFakeHost(t *testing.T, config string) *fakeHost {
	h := &fakeHost{t: t, app: newApp(), running: map[string]values{}}
	h.Disk = setup.Disk{Root: t.TempDir(), Data: filepath.Clean(fakeData), Stderr: io.Discard}
	h.AsOwner = func(f func() error) error { return errors.Join(os.MkdirAll(h.Root+fakeData, 0o700), f()) }
	h.offer.Variables = values{"PX_WEB_URL": "https://a.example", "WEB_OPTIONS": "--listen :443 --acme"}
	packaged, err := os.ReadFile("../../resources/package/px.conf")
	h.check(err)
	h.write(packageConfig, string(packaged)+config+"\n")
	return h
}

func (h *fakeHost) check(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h *fakeHost) write(path, text string) {
	h.check(os.MkdirAll(filepath.Dir(h.Root+path), 0o700))
	h.check(os.WriteFile(h.Root+path, []byte(text), 0o600))
}

func (h *fakeHost) read(path string) string {
	text, _ := os.ReadFile(h.Root + path)
	return string(text)
}

func (h *fakeHost) config() values {
	config, err := cmdline.ReadEnvFile(h.Root + packageConfig)
	h.check(err)
	return config
}

// setup runs px setup. In flags, BACKUP is the directory /backup, and TOKEN is fakeToken.
func (h *fakeHost) setup(flags string) error {
	app := newApp()
	app.Before = nil // This host may have the package.
	app.Command("setup").Action = func(c *cli.Context) error {
		h.c, h.plan = c, nil
		req, err := setupRequest(c)
		if err != nil {
			return err
		}
		facts, err := h.Inspect(req, h.app)
		if err != nil {
			return err
		}
		if h.plan, err = setup.Plan(req, facts, h); err != nil {
			return err
		}
		steps := h.plan[:cmp.Or(h.stopAfter, len(h.plan))]
		h.stopAfter = 0
		return setup.Run(c.Context, h, steps, io.Discard, io.Discard)
	}
	flags = strings.NewReplacer("BACKUP", h.Root+"/backup", "TOKEN", fakeToken()).Replace(flags)
	return cmdline.Run(h.t.Context(), app, strings.Fields("px setup "+flags))
}

// serve sets up a server whose link has been used.
func (h *fakeHost) serve(flags string) {
	h.check(h.setup(flags))
	h.write(fakeData+"cluster.json", "used")
}

// replicate makes this host one of three running machines.
func (h *fakeHost) replicate() {
	h.check(h.setup("--join TOKEN"))
	state := fakeState()
	state.Settings = machine.Settings{"retention": "9d"}
	h.check(state.Save(h.Root + fakeData))
	for name, text := range (values{"store/replica": "used", "secret": fakeSecret, "acme/key": "key", "names": "cache"}) {
		h.write(fakeData+name, text)
	}
}

func (h *fakeHost) Do(ctx context.Context, step setup.Step) error {
	switch args := step.Args; step.Op {
	case h.failing:
		return errors.New("the step has failed")
	case setup.Systemctl:
		for _, unit := range args[1:] {
			h.systemctl(args[0], strings.TrimSuffix(unit, ".service"))
		}
	case setup.InstallSecret:
		h.write(args[0], args[1])
	case setup.PrepareStorage:
		h.write(fakeData+"cluster.json", "private")
	case setup.ExportReplicas:
		if h.read(fakeData+"store/replica") == "" {
			return errors.New("there are no replicas")
		}
		h.write(args[0], fakeExport(1, intactEnd))
	case setup.Import:
		if len(h.running) > 0 || h.read(strings.TrimPrefix(args[0], h.Root)) == "" {
			return errors.New("units are running, or the export has no rooms")
		}
		h.write(fakeData+"cluster.json", "used")
	case setup.AwaitCertificate, setup.AwaitGateway, setup.Confirm, setup.PrintLink, setup.PrintOperators,
		setup.PrintReplicas, setup.PrintToken:
	default:
		return h.Disk.Do(ctx, step)
	}
	// A reboot at this moment would start the enabled units, and a node makes empty storage public.
	isEnabled := exists(h.Root+fakeEnabled+"px-machine.service") || exists(h.Root+fakeEnabled+"px-router.service")
	hasStorage := exists(h.Root+fakeData+"cluster.json") || exists(h.Root+fakeData+machine.FileName)
	if isEnabled && !hasStorage && h.config()["PX_JOIN"] == "" {
		h.t.Errorf("after %v, a node is enabled without storage", step)
	}
	return nil
}

func (h *fakeHost) systemctl(verb, unit string) {
	family, isFamily := strings.CutSuffix(strings.TrimSuffix(unit, "*"), "@")
	matches := func(name string) bool { return name == unit || isFamily && strings.HasPrefix(name, family) }
	switch _, isRunning := h.running[unit]; {
	case verb == "enable":
		h.write(fakeEnabled+unit+".service", "")
	case verb == "disable":
		links, _ := os.ReadDir(h.Root + fakeEnabled)
		for _, link := range links {
			if matches(strings.TrimSuffix(link.Name(), ".service")) {
				h.check(os.Remove(h.Root + fakeEnabled + link.Name()))
			}
		}
	case verb == "stop":
		maps.DeleteFunc(h.running, func(name string, _ values) bool { return matches(name) })
	case verb == "restart", verb == "start" && !isRunning, verb == "try-restart" && isRunning:
		h.running[unit] = nil
		if !strings.HasSuffix(unit, ".timer") { // A timer reads no configuration.
			h.running[unit] = h.config()
		}
		if unit == "px-machine" && !exists(h.Root+fakeData+machine.FileName) {
			h.startMachine(h.config())
		}
	}
}

func (h *fakeHost) startMachine(config values) {
	h.check(os.MkdirAll(h.Root+fakeData, 0o700))
	if config["PX_JOIN"] != "" {
		state := fakeState()
		if old, ok := state.Roster.Find(config["PX_REPLACES"]); ok {
			old.Stage = machine.Removed
			state.Roster = state.Roster.With(old, machine.Member{Name: "m4", Addr: "10.0.0.4:8080", Order: 4})
		}
		h.check(state.Save(h.Root + fakeData))
	} else if addr, err := machine.ParseAddr(config["PX_MACHINE"]); err == nil {
		state := machine.State{Name: "m0", SQLite: true, Roster: machine.NewRoster("m0", addr)}
		state.Roster.ID = "new"
		h.check(state.Save(h.Root + fakeData))
	}
}

func (h *fakeHost) CheckAddress(host string) error {
	if !slices.Contains([]string{"", "0.0.0.0", "localhost", "127.0.0.1", "10.0.0.1"}, host) {
		return errors.New("cannot assign requested address")
	}
	return nil
}

func (h *fakeHost) CheckACME(web *url.URL) error { return setupHost{c: h.c}.CheckACME(web) }

func (h *fakeHost) HasOperator() (bool, error) {
	return h.read(fakeData+"cluster.json")+h.read(fakeData+"store/replica") == "used", nil
}

func (h *fakeHost) RunningURL() string {
	return cmp.Or(h.running["px-machine"]["PX_WEB_URL"], h.running["px-router"]["PX_WEB_URL"])
}

func (h *fakeHost) Offer(machine.Token, string) (machine.Setup, error) { return h.offer, nil }

func (h *fakeHost) OwnOffer() (machine.Setup, error) {
	return sharedSetup(setup.Config{Values: h.running["px-machine"], Commands: h.app})
}

func (h *fakeHost) RunningStores(machine.State) ([]string, error) { return h.others, nil }

// describePlan returns the newest plan, with one line for each step.
func (h *fakeHost) describePlan() string {
	var text strings.Builder
	for _, step := range h.plan {
		text.WriteString(string(step.Op))
		for _, arg := range step.Args {
			if arg == "" || strings.ContainsAny(arg, " \n") {
				arg = fmt.Sprintf("%q", arg)
			}
			text.WriteString(" " + arg)
		}
		if step.Optional {
			text.WriteString(" (optional)")
		}
		text.WriteString("\n")
	}
	return strings.NewReplacer(h.Root, "", fakeToken(), "TOKEN").Replace(text.String())
}

// describe returns the host's settings, running units and files.
func (h *fakeHost) describe() string {
	text := fmt.Sprintln(h.config())
	for _, unit := range slices.Sorted(maps.Keys(h.running)) {
		text += fmt.Sprintln(unit, "runs with", h.running[unit])
	}
	h.check(filepath.WalkDir(h.Root, func(path string, entry fs.DirEntry, err error) error {
		if path = strings.TrimPrefix(path, h.Root); err == nil && !entry.IsDir() && path != packageConfig {
			text += fmt.Sprintf("%s: %q\n", path, h.read(path))
		}
		return err
	}))
	return text
}

// fakeExport returns an export whose only record has the given time. end is its last line.
func fakeExport(time int, end string) string {
	return fmt.Sprintf(`{"px_export":1,"log":"a","partitions":271}`+"\n"+`{"seq":1,"time":%d000}`+"\n%s", time, end)
}

const intactEnd, damagedEnd = `{"total":true}`, `{"total":true,"incomplete":true}`

// saveBackup creates /backup, with a configuration unless that is empty.
func (h *fakeHost) saveBackup(config string) {
	h.write("/backup/rooms-Mon.jsonl", fakeExport(1, intactEnd))
	h.write("/backup/secret", fakeSecret)
	if config != "" {
		h.write("/backup/px.conf", config)
	}
}
