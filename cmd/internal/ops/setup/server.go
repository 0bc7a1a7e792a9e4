package setup

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
)

const (
	// ProxiedWebAddr is where the gateway listens behind a reverse proxy. It is the default of px web.
	ProxiedWebAddr = "127.0.0.1:8000"
	// packagedRouterOptions is ROUTER_OPTIONS in the file that the package installs.
	packagedRouterOptions = "--listen 127.0.0.1:8080"
	// singleShard, as MACHINE_OPTIONS, makes a single machine use the unit px-machine: see Config.UsesMachineUnit.
	singleShard = "--shards 1"

	webPush = "PX_WEB_PUSH"
)

// planServer enables no unit before the storage is private.
func (p *planner) planServer() error {
	if err := p.addMachineSettings(); err != nil {
		return err
	}
	grows := p.req.Machine != ""
	hasWebFlags := p.req.URL != nil || p.req.RetireURL != nil
	switch {
	case grows && !hasWebFlags && p.hasOtherMachines(): // A restart might cost the cluster its majority.
		p.add(PrintToken)
		return nil
	case p.Machine == nil && p.config.joinsCluster():
		return errors.New("this machine has not joined its cluster yet; run px setup --join TOKEN")
	case p.Machine != nil && p.Machine.Self().NoStore:
		return errors.New("this machine has no router, because it joined with --no-store; run px setup on another machine")
	}
	hasOperator, err := p.probes.HasOperator()
	if err != nil {
		return err
	}
	var change *domainChange
	if hasOperator {
		if change, err = p.findDomainChange(); err != nil {
			return err
		}
	}
	if change != nil {
		err = p.changeDomain(*change)
	} else {
		err = p.startServer(hasOperator)
	}
	if grows {
		p.add(PrintToken)
	}
	return err
}

func (p *planner) hasOtherMachines() bool {
	return p.Machine != nil && len(p.Machine.Roster.Current()) > 1
}

func (p *planner) startServer(hasOperator bool) error {
	if err := p.addWebSettings(); err != nil {
		return err
	}
	if !hasOperator {
		p.add(PrepareStorage)
		p.preferMachineUnit()
	}
	grows := p.req.Machine != ""
	restart := p.save(true)
	switch {
	case restart:
	case grows:
		restart = p.Machine == nil || !p.hasOtherMachines() && p.offersOtherSettings()
	default:
		restart = !hasOperator // The URL may have been corrected in the file.
	}
	p.startUnits(restart)
	p.awaitCertificate()
	if web := p.config.web("url"); !hasOperator {
		p.add(PrintLink, strings.TrimRight(web, "/"))
	} else if !grows {
		p.say("the server is already set up, and runs at %s; sudo px invite creates an invitation", web)
	}
	p.finish()
	return nil
}

// offersOtherSettings reports whether the file has been edited since px-machine was started. Joining machines would
// then copy outdated settings.
func (p *planner) offersOtherSettings() bool {
	offer, err := p.probes.OwnOffer()
	return err != nil || len(changedNames(offer.Variables, p.config.Shared())) > 0
}

// preferMachineUnit selects px-machine for a new server, unless the units that it replaces are enabled or configured.
func (p *planner) preferMachineUnit() {
	values := p.config.Values
	hasNodeOptions := cmp.Or(values["ROUTER_OPTIONS"], packagedRouterOptions) != packagedRouterOptions || values["SHARD_OPTIONS"] != ""
	if p.Machine == nil && !hasNodeOptions && !p.Exists(enabledLink("px-router")) {
		values["MACHINE_OPTIONS"] = cmp.Or(values["MACHINE_OPTIONS"], singleShard)
	}
}

// addWebSettings adds the gateway's settings, unless the file has them. A flag that contradicts the file is an error.
func (p *planner) addWebSettings() error {
	known, err := cmdline.ParseOrigin("url", p.config.web("url"))
	if err != nil {
		return err
	}
	web, values := cmp.Or(p.req.URL, known), p.config.Values
	switch {
	case web == nil:
		return cmdline.Usagef("px setup requires --url, as in sudo px setup --url https://chat.example.org --acme")
	case known != nil && *known != *web:
		return fmt.Errorf("%s already has the URL %s; to change it, edit that file, and then repeat this command", ConfigFile, known)
	}
	if err := p.probes.CheckACME(web); err != nil {
		return err
	}
	for _, flag := range slices.Sorted(maps.Keys(p.req.Web)) {
		if values["WEB_OPTIONS"] != "" && p.req.Web[flag] != p.config.web(flag) {
			return fmt.Errorf("--%s differs from WEB_OPTIONS in %s; edit or remove that line, and then repeat this command", flag, ConfigFile)
		}
	}
	values["PX_WEB_URL"] = cmp.Or(values["PX_WEB_URL"], web.String())
	values["WEB_OPTIONS"] = cmp.Or(values["WEB_OPTIONS"], p.webOptions(web))
	if web.Scheme == "https" {
		values[webPush] = cmp.Or(values[webPush], "true")
	}
	return nil
}

// webOptions returns the flags with which px-web serves the URL.
func (p *planner) webOptions(web *url.URL) string {
	listen, flags := ":"+portOf(web), ""
	switch {
	case p.req.Web["acme"] == "true":
		flags = " --acme"
		if directory := p.req.Web["acme-directory"]; directory != "" {
			flags += " --acme-directory " + directory
		}
	case web.Scheme == "https" && p.config.web("tls-cert") == "":
		// The empty values keep a certificate that is later added for the nodes from switching this port to HTTPS.
		listen, flags = ProxiedWebAddr, " --trusted-proxy 127.0.0.1 --tls-cert= --tls-key="
	case web.Scheme == "http" && cmdline.IsLocalhost(web):
		listen = "localhost" + listen
	}
	return "--listen " + cmp.Or(p.req.Web["listen"], listen) + flags
}

func portOf(web *url.URL) string {
	if web.Scheme == "https" {
		return cmp.Or(web.Port(), "443")
	}
	return cmp.Or(web.Port(), "80")
}

// addMachineSettings adds the settings for --machine.
func (p *planner) addMachineSettings() error {
	text := p.req.Machine
	if text == "" {
		return nil
	}
	addr, err := machine.ParseAddr(text)
	if err != nil {
		return cmdline.Usagef("--machine %q: %s", text, err)
	}
	if p.config.NodeFlag("store") != "" {
		return cmdline.Usagef("--machine cannot be used with the --store of %s; see px help clustering", ConfigFile)
	}
	known, _ := machine.ParseAddr(p.config.Flag("up", "machine")) // empty if the file has none
	if p.Machine != nil {
		known = p.Machine.Self().Addr
	}
	switch {
	case known != "" && known != addr:
		return fmt.Errorf("this machine already has the address %s; "+
			"to change it, edit PX_MACHINE in %s, and restart px-machine", known, ConfigFile)
	case p.Machine != nil:
		return nil
	case known == "":
		p.config.Values["PX_MACHINE"] = text
	}
	// A wrong address must be noticed while the old units still run.
	if err := p.probes.CheckAddress(addr.Host()); err != nil {
		return fmt.Errorf("--machine %s: use an address of one of this host's network interfaces: %w", text, err)
	}
	if p.config.Values["MACHINE_OPTIONS"] == "" {
		p.config.Values["MACHINE_OPTIONS"], err = carryOptions(p.config, addr)
	}
	return err
}

// carryOptions returns the flags of px-router and px-shard@NAME as a line for px-machine, which ignores their lines.
func carryOptions(config Config, addr machine.Addr) (string, error) {
	var carried []option
	for _, line := range []OptionLine{{"ROUTER_OPTIONS", "router"}, {"SHARD_OPTIONS", "shard"}} {
		earlier := carried
		for _, o := range config.options(line) {
			host, port, _ := net.SplitHostPort(o.value)
			isRouterPort := line.Command == "router" && o.name == "listen" && port == strconv.Itoa(addr.Port(machine.PortRouter))
			isImplied := slices.Contains([]string{"127.0.0.1", "localhost", addr.Host()}, host)
			isEverywhere := host == "" || net.ParseIP(host).IsUnspecified()
			isPerNode := slices.Contains([]string{"name", "listen", "advertise", "gossip", "join"}, o.name)
			conflicts := slices.ContainsFunc(earlier, func(e option) bool { return e.name == o.name })
			switch {
			case isRouterPort && isImplied, slices.Contains(earlier, o):
			case isRouterPort && isEverywhere, !isPerNode && !conflicts:
				carried = append(carried, o)
			default:
				return "", fmt.Errorf("cannot carry --%s over from %s to the unit px-machine, so nothing was changed; "+
					"remove that flag from %s, or set MACHINE_OPTIONS there, and then repeat this command",
					o.name, line.Variable, ConfigFile)
			}
		}
	}
	return formatOptions(carried), nil
}
