package main

import (
	"cmp"
	"errors"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
)

// optionLine is a line of the configuration file that has the flags of one systemd unit.
type optionLine struct{ variable, command string }

func optionLines() []optionLine {
	return []optionLine{
		{"SHARD_OPTIONS", "shard"},
		{"ROUTER_OPTIONS", "router"},
		{"MACHINE_OPTIONS", "up"},
		{"SSH_OPTIONS", "ssh"},
		{"WEB_OPTIONS", "web"},
	}
}

// isServer reports whether a unit runs the command.
func isServer(command *cli.Command) bool {
	return slices.ContainsFunc(optionLines(), func(line optionLine) bool { return line.command == command.Name })
}

// unitConfig holds the variables of the configuration file, as the systemd units receive them.
type unitConfig map[string]string

// Keys of cli.App.Metadata.
const (
	unitConfigKey  = "unit configuration" // the unitConfig of this host, if the command has read it
	localRouterKey = "local router"       // the localRouter to which the command connects
)

// flag returns the value that the unit for a command gives a flag, or "" if it gives none.
func (u unitConfig) flag(app *cli.App, command, name string) string {
	var args []string
	for _, line := range optionLines() {
		if line.command == command {
			args = cmdline.SplitOptions(u[line.variable])
		}
	}
	value := cmdline.FlagValue(app.Command(command), name, args, func(variable string) string { return u[variable] })
	if value == "off" {
		return ""
	}
	return value
}

// nodeFlag returns the value of a flag on which all nodes agree, such as --store.
func (u unitConfig) nodeFlag(app *cli.App, name string) string {
	return cmp.Or(u.flag(app, "router", name), u.flag(app, "up", name))
}

// unitConfigOf returns the configuration that a command has read, or that systemd has passed to a server. It returns
// nil if there is none.
func unitConfigOf(c *cli.Context) unitConfig {
	if config, ok := c.App.Metadata[unitConfigKey].(unitConfig); ok {
		return config
	}
	_, isUnit := os.LookupEnv("ROUTER_OPTIONS")
	if !isUnit || !isServer(c.Command) {
		return nil
	}
	config := unitConfig{}
	for _, entry := range os.Environ() {
		name, value, _ := strings.Cut(entry, "=")
		config[name] = value
	}
	return config
}

// localRouter describes the router that the units of this host run.
type localRouter struct {
	addr      string // where this host reaches it; empty: the default
	public    string // its --public
	advertise string // its --advertise
	cert, ca  string // its --tls-cert and --tls-ca
	key       string // its --tls-key
	hookURL   string // its --webhook-url
}

// usesMachineUnit reports whether a single machine runs px-machine instead of px-router and px-shard@NAME.
func (u unitConfig) usesMachineUnit() bool {
	return !isEnabled("px-router") && (u["MACHINE_OPTIONS"] != "" || isEnabled("px-machine"))
}

// isEnabled reports whether a service of the package starts at boot. Unlike systemctl, it works in a unit's sandbox.
func isEnabled(service string) bool {
	return exists("/etc/systemd/system/multi-user.target.wants/" + service + ".service")
}

// router returns the router of px-machine if this host uses that unit, and otherwise that of px-router.
func (u unitConfig) router(app *cli.App) localRouter {
	command := "router"
	state, _ := machine.Load(u.flag(app, "up", "data")) // The unit px-machine reports a damaged file.
	if state != nil || u.usesMachineUnit() {
		command = "up"
	}
	flag := func(name string) string { return u.flag(app, command, name) }
	r := localRouter{public: flag("public"), advertise: flag("advertise"), cert: flag("tls-cert"), ca: flag("tls-ca")}
	r.key, r.hookURL = flag("tls-key"), flag("webhook-url")
	r.addr = dialableAddr(flag("listen"))
	if state == nil || r.addr != "" {
		return r
	}
	self := state.Self()
	if stores := state.Roster.Stores(); self.NoStore && len(stores) > 0 {
		r.addr = string(stores[0].Addr) // This machine has no router.
		return r
	}
	r.addr = net.JoinHostPort("localhost", strconv.Itoa(self.Addr.Port(machine.PortRouter)))
	r.advertise = cmp.Or(r.advertise, self.Addr.Host())
	return r
}

// dialableAddr returns the address at which this host reaches a listener, or "" if that is unknown. It prefers the
// spelling of defaultRouter, because saved keys are named after the router.
func dialableAddr(listen string) string {
	host, port, err := net.SplitHostPort(listen)
	if err != nil || port == "0" {
		return ""
	}
	if host == "" || host == "127.0.0.1" || net.ParseIP(host).IsUnspecified() {
		host = "localhost"
	}
	return net.JoinHostPort(host, port)
}

// hosts returns the other names for which the router and its shards may have their certificate.
func (r localRouter) hosts() (hosts []string) {
	for _, addr := range []string{r.public, r.advertise} {
		if host, _, err := net.SplitHostPort(addr); err == nil {
			addr = host
		}
		if addr != "" {
			hosts = append(hosts, addr)
		}
	}
	if host, _, _ := net.SplitHostPort(r.addr); host == "localhost" {
		hosts = append(hosts, "127.0.0.1")
	}
	return hosts
}

// useLocalRouter makes a packaged gateway or sudo px connect to the router of this host, unless another is named.
func useLocalRouter(c *cli.Context) error {
	config := unitConfigOf(c)
	if config == nil || cmdline.FindFlag(c.Command, "router") == nil || c.IsSet("router") {
		return nil
	}
	r := config.router(c.App)
	r.addr = cmp.Or(r.addr, defaultRouter)
	c.App.Metadata[localRouterKey] = r
	err := c.Set("router", r.addr)
	if r.cert != "" && c.String("tls-ca") == "" {
		err = errors.Join(err, c.Set("tls", "true"), c.Set("tls-ca", r.ca))
	}
	return err
}

// localRouterOf returns the result of useLocalRouter.
func localRouterOf(c *cli.Context) (r localRouter, ok bool) {
	r, ok = c.App.Metadata[localRouterKey].(localRouter)
	return r, ok
}
