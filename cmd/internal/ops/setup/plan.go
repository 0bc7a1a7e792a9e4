package setup

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/gateway/webd"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/shard/push"
)

// Kind is what px setup is asked to do. Except for Server, it is the name of the flag.
type Kind string

// The kinds of requests.
const (
	Server  Kind = "new" // set up a server, change its domain, or let it grow
	Join    Kind = "join"
	Restore Kind = "restore"
	Recover Kind = "recover"
)

// Request holds the flags of px setup.
type Request struct {
	Kind           Kind
	URL, RetireURL *url.URL
	Web            map[string]string // those of --listen, --acme and --acme-directory that are set
	Machine        string
	Token          machine.Token
	Replaces       string
	Backup         string // the value of --restore
}

// Facts describes the host before a run.
type Facts struct {
	Config     Config
	Data       string            // the data directory
	Unfinished bool              // a run has changed the configuration, and has not succeeded
	Attempted  map[string]string // the web settings that unfinished runs of the same kind have added
	Machine    *machine.State    // nil unless the data directory belongs to a machine
	Recovering *machine.State    // the machine that an unfinished recovery has moved aside
	Backup     backup            // only for a restore
	Exists     func(path string) bool
	Read       func(path string) string // returns "" for a missing file
}

// Probes provides the facts that are slow to find out, so that a plan asks only for those that it needs. No method
// changes anything.
type Probes interface {
	// CheckAddress returns an error unless this host can listen on an IP address or host name.
	CheckAddress(host string) error
	// CheckACME returns an error if the flags for ACME do not suit a URL.
	CheckACME(*url.URL) error
	// HasOperator reports whether the storage exists and its setup link has been used.
	HasOperator() (bool, error)
	// RunningURL returns the URL with which this host's router was started, or "".
	RunningURL() string
	// Offer asks a cluster for the configuration of a machine that joins it.
	Offer(token machine.Token, replaces string) (machine.Setup, error)
	// OwnOffer is Offer for the cluster of this machine.
	OwnOffer() (machine.Setup, error)
	// RunningStores returns the names of the other machines with replicas that respond.
	RunningStores(machine.State) ([]string, error)
}

// notesDir has a file for each kind of unfinished run, with Facts.Attempted.
const notesDir = "/var/lib/px-install/setup"

// planner collects the steps for one request.
type planner struct {
	Facts
	probes Probes
	req    Request
	config Config // what the configuration is to become
	steps  []Step
}

// Plan returns the steps that fulfil a request.
func Plan(req Request, facts Facts, probes Probes) ([]Step, error) {
	p := &planner{Facts: facts, probes: probes, req: req, config: facts.Config.clone()}
	if req.Kind != Recover && p.Recovering != nil && p.recoveryProgress() != imported {
		return nil, errors.New("the recovery of this machine is unfinished; repeat sudo px setup --recover")
	}
	if req.Kind != Server || req.URL != nil { // New flags replace the unedited settings of failed runs.
		maps.DeleteFunc(p.config.Values, func(name, value string) bool { return value != "" && p.Attempted[name] == value })
	}
	plan := map[Kind]func() error{Server: p.planServer, Join: p.planJoin, Restore: p.planRestore, Recover: p.planRecovery}[req.Kind]
	if err := plan(); err != nil {
		return nil, err
	}
	return p.steps, nil
}

func (p *planner) add(op Op, args ...string) { p.steps = append(p.steps, Step{Op: op, Args: args}) }

func (p *planner) say(format string, args ...any) { p.add(Say, fmt.Sprintf(format, args...)) }

// advise adds advice to the error of the newest step.
func (p *planner) advise(format string, args ...any) {
	p.steps[len(p.steps)-1].Advice += fmt.Sprintf(format, args...)
}

// finish records that the units run with the configuration.
func (p *planner) finish() { p.add(Remove, notesDir) }

// hasRooms reports whether the data directory has been used for storage.
func (p *planner) hasRooms() bool { return p.Machine != nil || p.hasData("cluster.json") }

func (p *planner) hasData(name string) bool { return p.Exists(filepath.Join(p.Data, name)) }

// save writes the changes to the configuration, and reports whether running units may lack any. If replaceable, the
// web settings that it adds stay replaceable until a run has succeeded. The other settings select units or a cluster,
// which a later run does not switch.
func (p *planner) save(replaceable bool) (isPending bool) {
	before, after := p.Config.Values, p.config.Values
	var changes, attempted []string
	for _, name := range changedNames(before, after) {
		value := after[name]
		if value == "" {
			changes = append(changes, name)
			continue
		}
		changes = append(changes, name+"="+value)
		if replaceable && slices.Contains(p.config.sharedVariables(), name) {
			attempted = append(attempted, name+"="+value)
		}
	}
	if len(changes) == 0 {
		return p.Unfinished
	}
	p.add(Edit, append([]string{filepath.Join(notesDir, string(p.req.Kind))}, attempted...)...)
	p.add(Edit, append([]string{ConfigFile}, changes...)...)
	if slices.Contains(changes, webPush+"=true") {
		p.say("enabled notifications for phones and browsers. To deliver them, this server connects to %s. "+
			"To prevent that, set %s=false in %s, and restart the units", strings.Join(push.WebServices(), ", "), webPush, ConfigFile)
	}
	return true
}

// changedNames returns the sorted names of the variables whose values differ.
func changedNames(before, after map[string]string) []string {
	all := map[string]string{}
	maps.Copy(all, before)
	maps.Copy(all, after)
	maps.DeleteFunc(all, func(name, _ string) bool { return before[name] == after[name] })
	return slices.Sorted(maps.Keys(all))
}

// startUnits enables the units and starts them one at a time. With restart, running units read their settings again.
func (p *planner) startUnits(restart bool) {
	units := []string{"px-shard@s1", "px-shard@s2", "px-router"}
	becomesMachine := p.Machine == nil && p.config.isMachine()
	if becomesMachine {
		p.add(Systemctl, "disable", "px-router.service", "px-shard@.service")
		p.add(Systemctl, "stop", "px-router.service", "px-shard@*")
	}
	if becomesMachine || p.Machine != nil || p.config.UsesMachineUnit(p.Exists) {
		units = []string{"px-machine"}
	}
	units = append(units, "px-web", "px-backup.timer")
	p.say("starting %s", strings.Join(units, ", "))
	p.add(Systemctl, append([]string{"enable"}, units...)...)
	verb := "start"
	if restart {
		verb = "restart"
	}
	for _, unit := range units {
		p.add(Systemctl, verb, unit)
		p.advise("; find the cause with journalctl -u %s, and then repeat this command", unit)
	}
}

// awaitCertificate waits until a gateway with --acme has its certificate, without which no link would open. It looks
// for the file, because the port of a second machine is closed until the third has joined.
func (p *planner) awaitCertificate() {
	origin, _ := cmdline.ParseOrigin("url", p.config.web("url")) // The gateway does not start with an invalid URL.
	if p.config.web("acme") != "true" || origin == nil {
		return
	}
	host := strings.TrimSuffix(origin.Hostname(), ".")
	authority := hostOf(cmp.Or(p.config.web("acme-directory"), webd.DefaultACMEDirectory))
	p.say("waiting for a TLS certificate for %s", host)
	p.add(AwaitCertificate, filepath.Join(cmp.Or(p.config.web("data"), p.Data), machine.ACMEDir, authority, host))
}

// hostOf returns the host name in a URL, or "" if the URL is invalid.
func hostOf(text string) string {
	u, err := url.Parse(text)
	if err != nil {
		return ""
	}
	return u.Hostname()
}
