package main

import (
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/machine/agent"
)

const (
	clientSecretFlag = "oidc-client-secret-file"
	// joinedClientSecret is where px setup --join stores the client secret for single sign-on.
	joinedClientSecret = "/etc/px/oidc-client-secret"
)

// sharedVariables returns the variables of the configuration file that px setup --join copies.
func sharedVariables() []string {
	names := []string{"WEB_OPTIONS", "PX_WEB_URL", "PX_OLD_URL", "PX_WEB_PUSH", "PX_WEBHOOK_URL", "PX_MAX_SESSIONS"}
	for _, flag := range slices.Concat(acmeFlags("url"), oidcFlags(), []cli.Flag{trustedProxyFlag(), limitExemptFlag()}) {
		if flag.Names()[0] != clientSecretFlag {
			names = append(names, cmdline.Variables(flag)...)
		}
	}
	return names
}

// sharedSetup returns the part of a machine's configuration that px setup --join copies.
func sharedSetup(app *cli.App, config unitConfig) (setup machine.Setup, err error) {
	setup.Variables = map[string]string{}
	for _, name := range sharedVariables() {
		setup.Variables[name] = config[name]
	}
	setup.ClientSecret, err = readClientSecret(config.flag(app, "web", clientSecretFlag))
	return setup, err
}

// runSetupJoin is px setup --join. It changes nothing unless the cluster accepts the token.
func runSetupJoin(c *cli.Context, config unitConfig, state *machine.State) error {
	if err := rejectCombination(c, "join", "url"); err != nil {
		return err
	}
	token, err := machine.ParseToken(c.String("join"))
	if err != nil {
		return markIfPermanent(err)
	}
	data := c.String("data")
	hasOwnRooms := state == nil && exists(filepath.Join(data, "cluster.json"))
	isElsewhere := state != nil && (state.SQLite || !token.IsFor(state.Roster, nil))
	if hasOwnRooms || isElsewhere {
		return fmt.Errorf("%s already has the rooms of a server; "+
			"run px setup --join on a new machine, or move that directory away", data)
	}
	setup, err := agent.FetchSetup(c.Context, token)
	if err != nil {
		return markIfPermanent(err)
	}
	settings, err := joinSettings(c, config, setup)
	if err != nil {
		return err
	}
	own, err := machineSettings(c, config, state)
	if err != nil {
		return err
	}
	if join := cmdline.EnvName("join"); state == nil && config[join] != token.Encode() {
		own = append(own, setting{join, token.Encode()}) // It overrides the token of an earlier attempt.
	}
	if setup.ClientSecret != "" {
		dir, name := filepath.Split(joinedClientSecret)
		write := func() error { return machine.WriteFile(dir, name, setup.ClientSecret+"\n") }
		if err := createForPackageUser(joinedClientSecret, write); err != nil {
			return err
		}
	}
	if err := packageAttempt().add(c, config, append(settings, own...)); err != nil {
		return err
	}
	if err := startUnits(c, config, state, true); err != nil {
		return err
	}
	if err := awaitCertificate(c, config); err != nil {
		return err
	}
	return printJoined(c, config)
}

// joinSettings returns the lines of another machine's configuration that the file lacks.
func joinSettings(c *cli.Context, config unitConfig, setup machine.Setup) (missing []setting, err error) {
	shared := unitConfig(setup.Variables)
	web := shared.flag(c.App, "web", "url")
	if web == "" {
		return nil, errors.New("the cluster has no URL; create the token with sudo px setup --machine ADDR")
	}
	if known := config.flag(c.App, "web", "url"); known != "" && known != web {
		return nil, fmt.Errorf("%s has the URL %s, but the cluster has %s; edit that file, and then repeat this command",
			packageConfig, known, web)
	}
	listen := c.String("listen")
	if listen == "" {
		listen = shared.flag(c.App, "web", "listen")
		host, _, _ := net.SplitHostPort(dialableAddr(listen))
		isPortable := slices.Contains([]string{"", "localhost", "::1"}, host)
		if !isPortable && config["WEB_OPTIONS"] == "" {
			return nil, cmdline.Usagef("the other machine's gateway listens on %s; "+
				"pass this machine's address with --listen", listen)
		}
	}
	options := slices.DeleteFunc(parseOptions(c.App.Command("web"), shared["WEB_OPTIONS"]), func(o option) bool {
		return slices.Contains([]string{"listen", "http", "router", "data", "secret-file", clientSecretFlag}, o.name)
	})
	if listen != "" {
		options = append(options, option{"listen", listen})
	}
	shared["WEB_OPTIONS"] = formatOptions(options)
	for _, name := range sharedVariables() {
		if shared[name] != "" && config[name] == "" {
			missing = append(missing, setting{name, shared[name]})
		}
	}
	if setup.ClientSecret != "" && config.flag(c.App, "web", clientSecretFlag) == "" {
		missing = append(missing, setting{cmdline.EnvName(clientSecretFlag), joinedClientSecret})
	}
	return missing, nil
}

// printJoined prints what remains to be done after px setup --join.
func printJoined(c *cli.Context, config unitConfig) error {
	state, err := machine.Load(c.String("data"))
	if err != nil {
		return err
	}
	if state == nil {
		return errors.New("this machine has not joined; find the cause with journalctl -u px-machine, and then repeat this command")
	}
	if len(state.Roster.Stores()) < machine.Replicas {
		fmt.Fprintln(c.App.ErrWriter, "px: this machine refuses users until a third machine has joined")
	} else if !state.Roster.Replicated {
		fmt.Fprintln(c.App.ErrWriter, "px: the new machines refuse users until the rooms are copied; sudo px machine list shows the progress")
	}
	_, err = fmt.Fprintf(c.App.Writer, "joined; add a DNS record (A or AAAA, TTL 60) for %s with this machine's public address\n",
		hostOf(config.flag(c.App, "web", "url")))
	return err
}
