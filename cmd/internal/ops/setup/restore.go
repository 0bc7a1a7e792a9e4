package setup

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strings"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
)

// restoreMarker is a file in the data directory while a restore is unfinished. It is empty during the import, and then
// describes the export.
const restoreMarker = "restoring"

func (p *planner) planRestore() error {
	from := p.Backup
	marker := p.Read(filepath.Join(p.Data, restoreMarker))
	hasRooms := p.hasRooms() || p.hasData("partitions")
	isImported := hasRooms && marker == from.String()
	isImporting := p.hasData(restoreMarker) && marker == ""
	if hasRooms && !isImported && !isImporting {
		return fmt.Errorf("%s already has the rooms of a server, so nothing was changed; to replace them, "+
			"run systemctl stop 'px-*.service', move that directory away, and then repeat this command", p.Data)
	}
	for _, skipped := range from.skipped {
		p.say("warning: skipping %s", skipped)
	}
	if err := p.addSavedSettings(); err != nil {
		return err
	}
	p.save(true)
	if isImported {
		p.say("an earlier run has already imported %s", from)
	} else {
		p.say("restoring %s", from)
		// With the backup's secret, the operators keep their role, and the tokens that they have created stay valid.
		hasSecret := p.config.NodeFlag("secret-file") != "" || p.config.Values["PX_SECRET"] != "" || p.hasData("secret")
		if !hasSecret {
			p.add(Write, "secret", from.secret)
		}
		p.add(Write, restoreMarker, "")
		p.add(Import, from.path, from.filesDir, from.secretFile)
		p.add(Write, restoreMarker, from.String())
	}
	p.add(PrintOperators)
	p.startUnits(true)
	p.awaitCertificate()
	p.say("the server is restored. Unless its URL has changed, the devices that the backup knows are still signed in at:")
	p.add(Print, p.config.web("url"))
	p.finish()
	p.add(Remove, restoreMarker)
	return nil
}

// addSavedSettings adds the backup's settings, and those that a new server would get.
func (p *planner) addSavedSettings() error {
	if p.config.joinsCluster() {
		return fmt.Errorf("a restore creates a new cluster; remove the join token from %s, and then repeat this command", ConfigFile)
	}
	packaged := map[string]string{"ROUTER_OPTIONS": packagedRouterOptions, "SSH_OPTIONS": "--listen 127.0.0.1:2222"}
	for name, value := range p.portableSettings().Values {
		if own := p.config.Values[name]; own == "" || own == packaged[name] { // The operator's edits here take precedence.
			p.config.Values[name] = value
		}
	}
	if p.req.URL == nil && p.config.web("url") == "" {
		return cmdline.Usagef("the backup has no configuration with a URL; " +
			"add the flags of the first setup, as in --url https://chat.example.org --acme")
	}
	if err := p.addWebSettings(); err != nil {
		return err
	}
	p.preferMachineUnit()
	var missing []string
	for path, flag := range p.config.files() {
		if !p.Exists(path) {
			missing = append(missing, fmt.Sprintf("%s (--%s)", path, flag))
		}
	}
	if len(missing) > 0 {
		slices.Sort(missing)
		return fmt.Errorf("backups omit the files that the configuration names, and this machine lacks %s. "+
			"Copy them here, readable by the system user px, or remove their settings from %s. Then repeat this command",
			strings.Join(missing, ", "), p.Backup.file(filepath.Base(ConfigFile)))
	}
	return nil
}

// portableSettings returns the backup's configuration, without the settings that this machine must not adopt.
func (p *planner) portableSettings() Config {
	original := p.config.with(p.Backup.config)
	if p.Backup.config == nil {
		p.say("the backup has no configuration. If the server had other settings, "+
			"such as --webhook-listen or single sign-on, add them to %s; see px help setup.md", ConfigFile)
		return original
	}
	saved := original.clone()
	delete(saved.Values, "PX_SECRET")
	saved.removeFlags(func(flag string) bool {
		locatesStorage := slices.Contains([]string{"data", "store", "cluster", "secret-file"}, flag) || strings.HasPrefix(flag, "nats-")
		return locatesStorage || isMembershipFlag(flag)
	})
	if wanted := p.req.URL; wanted != nil {
		if old, _ := cmdline.ParseOrigin("url", saved.Values["PX_WEB_URL"]); old != nil && *old != *wanted {
			p.say("warning: browsers are signed in at %s, and webhooks use that URL. "+
				"To keep them working, set PX_OLD_URL=%[1]s in %s, and run sudo px setup", old, ConfigFile)
			delete(saved.Values, "PX_OLD_URL") // The gateway would not start if one of them conflicted with the new URL.
		}
		delete(saved.Values, "PX_WEB_URL")
	}
	if p.req.Web["acme"] != "" || p.req.Web["listen"] != "" {
		delete(saved.Values, "WEB_OPTIONS")
	}
	dropped := slices.DeleteFunc(changedNames(original.Values, saved.Values), func(name string) bool { return name == "PX_DATA" })
	if len(dropped) > 0 {
		p.say("this machine does not adopt these settings of the backup, or parts of them: %s", strings.Join(dropped, ", "))
	}
	p.replaceAddresses(saved, original.web("url"))
	if original.isMachine() {
		p.say("the backup is from one of several machines. The server now runs on one machine; px setup --machine grows it again")
		saved.Values["MACHINE_OPTIONS"] = cmp.Or(saved.Values["MACHINE_OPTIONS"], singleShard)
	}
	if state := p.Backup.machine; state != nil {
		p.addInheritedSettings(saved, state.Settings)
	} else if original.isMachine() {
		p.say("warning: the backup has no usable %s, so it lacks any settings that the machine had inherited, such as --retention",
			machine.FileName)
	}
	return saved
}

// isMembershipFlag reports whether a flag gives a machine its place in a cluster.
func isMembershipFlag(flag string) bool {
	return slices.Contains([]string{"machine", "peers", "join", "join-file", "no-store", "replaces"}, flag)
}

// replaceAddresses replaces the addresses of another host. A listener moves to the loopback address, so that a restore
// exposes nothing that was private. Only the port of the public URL moves to all interfaces.
func (p *planner) replaceAddresses(saved Config, link string) {
	web, _ := cmdline.ParseOrigin("url", link) // addWebSettings reports an invalid URL.
	saved.mapFlags(func(command, flag, value string) string {
		host, port, err := net.SplitHostPort(value)
		if err != nil {
			host = value
		}
		listens := port != "" && slices.Contains([]string{"listen", "http", "gossip", "webhook-listen", "ssh", "web", "web-http"}, flag)
		// A name that others dial can move to this host, and still be that of a NAT device.
		isDialed := net.ParseIP(host) != nil && slices.Contains([]string{"advertise", "public", "router"}, flag)
		if !listens && !isDialed || p.probes.CheckAddress(host) == nil {
			return value
		}
		isGateway := command == "web" && flag == "listen" || flag == "web"
		replacement := ""
		if isGateway && web != nil && portOf(web) == port {
			replacement = ":" + port
		} else if listens {
			replacement = "127.0.0.1:" + port
		}
		p.say("warning: --%s %s in the backup is not an address of this host, so px uses %s; check %s",
			flag, value, cmp.Or(replacement, "the default"), ConfigFile)
		return replacement
	})
}

// addInheritedSettings adds the settings that a machine received when it joined, unless config overrides them.
func (p *planner) addInheritedSettings(config Config, inherited machine.Settings) {
	for _, flag := range slices.Sorted(maps.Keys(inherited)) {
		switch name := cmdline.EnvName(flag); {
		case config.Values[name] != "", config.Flag("up", flag) != "":
		case flag == "rooms", flag == "web-push": // These values do not have the syntax of their flags.
			p.say("this machine does not adopt the inherited setting --%s", flag)
		default:
			config.Values[name] = inherited[flag]
		}
	}
}
