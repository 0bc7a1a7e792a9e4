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
	"positivity-exchange/cmd/internal/ops/setup"
	"positivity-exchange/resources/textfile"
)

// isServer reports whether a unit runs the command.
func isServer(command *cli.Command) bool {
	return slices.ContainsFunc(setup.OptionLines(), func(line setup.OptionLine) bool { return line.Command == command.Name })
}

// Keys of cli.App.Metadata.
const (
	unitConfigKey  = "unit configuration" // the setup.Config of this host, if the command has read it
	localRouterKey = "local router"       // the localRouter to which the command connects
)

// unitConfigOf returns the configuration that a command has read, or that systemd has passed to a server.
func unitConfigOf(c *cli.Context) (config setup.Config, ok bool) {
	if config, ok := c.App.Metadata[unitConfigKey].(setup.Config); ok {
		return config, true
	}
	_, isUnit := os.LookupEnv("ROUTER_OPTIONS") // The units define it, even if the file does not.
	return environmentConfig(c.App), isUnit && isServer(c.Command)
}

func environmentConfig(app *cli.App) setup.Config {
	config := setup.Config{Values: map[string]string{}, Commands: app}
	for _, entry := range os.Environ() {
		name, value, _ := strings.Cut(entry, "=")
		config.Values[name] = value
	}
	return config
}

// sharedSetup returns the part of a running machine's configuration that px setup --join copies.
func sharedSetup(config setup.Config) (machine.Setup, error) {
	secret, err := readClientSecret(config.Flag("web", setup.ClientSecretFlag))
	s3Secret := []byte(config.Values[s3SecretVariable])
	if path := config.Flag("up", "s3-secret-key-file"); path != "" && err == nil {
		s3Secret, err = textfile.Read(path)
	}
	return machine.Setup{Variables: config.Shared(), ClientSecret: secret, S3Secret: strings.TrimSpace(string(s3Secret))}, err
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

// unitRouter returns the router of px-machine if this host uses that unit, and otherwise that of px-router.
func unitRouter(u setup.Config) localRouter {
	command := "router"
	state, _ := machine.Load(u.Flag("up", "data")) // The unit px-machine reports a damaged file.
	if state != nil || u.UsesMachineUnit(exists) {
		command = "up"
	}
	flag := func(name string) string { return u.Flag(command, name) }
	r := localRouter{public: flag("public"), advertise: flag("advertise"), cert: flag("tls-cert"), ca: flag("tls-ca")}
	r.key, r.hookURL = flag("tls-key"), flag("webhook-url")
	r.addr = setup.DialableAddr(flag("listen"))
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
	config, ok := unitConfigOf(c)
	if !ok || cmdline.FindFlag(c.Command, "router") == nil || c.IsSet("router") {
		return nil
	}
	r := unitRouter(config)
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
