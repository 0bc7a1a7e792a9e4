package setup

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
)

const (
	// ClientSecretFlag names the file with the client secret for single sign-on.
	ClientSecretFlag = "oidc-client-secret-file"
	// joinedClientSecret is where px setup --join stores that secret.
	joinedClientSecret = "/etc/px/oidc-client-secret"
	joinedS3Secret     = "/etc/px/s3-secret-key"
)

// sharedVariables returns the names of the variables that px setup --join copies.
func (c Config) sharedVariables() []string {
	names := []string{"WEB_OPTIONS", "PX_WEB_URL", "PX_OLD_URL", webPush, "PX_WEBHOOK_URL", "PX_MAX_SESSIONS",
		"PX_PREVIEW_HOST", "PX_S3_URL", "PX_S3_REGION", "PX_S3_ACCESS_KEY"}
	for _, flag := range c.Commands.Command("web").Flags {
		name := flag.Names()[0]
		isSignOn := strings.HasPrefix(name, "oidc-") && name != ClientSecretFlag
		if isSignOn || slices.Contains([]string{"acme", "acme-directory", "trusted-proxy", "limit-exempt"}, name) {
			names = append(names, cmdline.Variables(flag)...)
		}
	}
	return names
}

// Shared returns the variables that px setup --join copies.
func (c Config) Shared() map[string]string {
	shared := map[string]string{}
	for _, name := range c.sharedVariables() {
		shared[name] = c.Values[name]
	}
	return shared
}

// planJoin has no steps unless the cluster accepts the token and the replacement.
func (p *planner) planJoin() error {
	if err := p.checkJoiningMachine(); err != nil {
		return err
	}
	replaces := p.req.Replaces
	if p.Machine != nil { // This is a repeat, and the replacement may be complete.
		replaces = ""
	}
	offer, err := p.probes.Offer(p.req.Token, replaces)
	if err != nil {
		return err
	}
	if err := p.addSharedSettings(p.config.with(offer.Variables)); err != nil {
		return err
	}
	if err := p.addMachineSettings(); err != nil {
		return err
	}
	if p.Machine == nil { // These override the values of an earlier attempt.
		p.config.Values["PX_JOIN"] = p.req.Token.Encode()
		p.config.Values["PX_REPLACES"] = p.req.Replaces
	}
	if offer.ClientSecret != "" {
		p.add(InstallSecret, joinedClientSecret, offer.ClientSecret+"\n")
		if p.config.web(ClientSecretFlag) == "" {
			p.config.Values[cmdline.EnvName(ClientSecretFlag)] = joinedClientSecret
		}
	}
	if offer.S3Secret != "" && p.config.Values["PX_S3_SECRET_KEY"]+p.config.Flag("up", "s3-secret-key-file") == "" {
		p.add(InstallSecret, joinedS3Secret, offer.S3Secret+"\n")
		p.config.Values["PX_S3_SECRET_KEY_FILE"] = joinedS3Secret
	}
	p.startUnits(p.save(true) || p.Machine == nil)
	p.awaitCertificate()
	p.add(ReportJoin)
	host := hostOf(p.config.web("url"))
	if p.req.Replaces != "" {
		p.say("this machine has replaced %s, and copies the rooms in the background; sudo px machine list shows the progress. "+
			"If the old machine had another public address, remove its DNS record for %s", p.req.Replaces, host)
		p.say("if the old machine copied its backups to another host, add PX_AFTER_BACKUP and its variables to %s here", ConfigFile)
	}
	p.add(Print, "joined; add a DNS record (A or AAAA, TTL 60) for "+host+" with this machine's public address")
	p.finish()
	return nil
}

// checkJoiningMachine returns an error unless the data directory is unused, or the request is a repeat.
func (p *planner) checkJoiningMachine() error {
	state := p.Machine
	isMember := state != nil && !state.SQLite && p.req.Token.IsFor(state.Roster, nil)
	if isMember && p.req.Replaces != "" && p.req.Replaces != state.Replaces {
		old, _ := state.Roster.Find(p.req.Replaces)
		isMember = old.Stage == machine.Removed && old.Name != state.Name
	}
	if p.hasRooms() && !isMember {
		return fmt.Errorf("%s already has the rooms of a server; run px setup --join on a new machine, "+
			"or run systemctl stop 'px-*.service' and move that directory away", p.Data)
	}
	return nil
}

// addSharedSettings adds the lines of another machine's configuration that the file lacks.
func (p *planner) addSharedSettings(shared Config) error {
	web := shared.web("url")
	if web == "" {
		return errors.New("the cluster has no URL; on the machine that printed the token, run sudo px setup --url URL")
	}
	if known := p.config.web("url"); known != "" && known != web {
		return fmt.Errorf("%s has the URL %s, but the cluster has %s; edit that file, and then repeat this command", ConfigFile, known, web)
	}
	listen := p.req.Web["listen"]
	if listen == "" {
		listen = shared.web("listen")
		host, _, _ := net.SplitHostPort(DialableAddr(listen))
		isPortable := slices.Contains([]string{"", "localhost", "::1"}, host)
		if !isPortable && p.config.Values["WEB_OPTIONS"] == "" {
			return cmdline.Usagef("the other machine's gateway listens on %s; pass this machine's address with --listen", listen)
		}
	}
	options := slices.DeleteFunc(shared.options(OptionLine{"WEB_OPTIONS", "web"}), func(o option) bool {
		return slices.Contains([]string{"listen", "http", "router", "data", "secret-file", ClientSecretFlag}, o.name)
	})
	if listen != "" {
		options = append(options, option{"listen", listen})
	}
	shared.Values["WEB_OPTIONS"] = formatOptions(options)
	for name, value := range shared.Shared() {
		p.config.Values[name] = cmp.Or(p.config.Values[name], value)
	}
	return nil
}
