package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/shard/push"
)

// proxiedWebAddr is where the gateway listens behind a reverse proxy. It is the default of px web.
const proxiedWebAddr = "127.0.0.1:8000"

// setting is a line of the configuration file.
type setting struct{ name, value string }

// setupSettings returns the lines that px setup adds to the configuration file, unless the file sets their variables.
func setupSettings(c *cli.Context, web *url.URL) []setting {
	settings := []setting{
		{"PX_WEB_URL", web.String()},
		{"WEB_OPTIONS", webOptionsLine(c, web)},
	}
	if web.Scheme == "https" {
		settings = append(settings, webPushSetting())
	}
	return settings
}

// packagedRouterOptions is ROUTER_OPTIONS in the file that the package installs.
const packagedRouterOptions = "--listen 127.0.0.1:8080"

// singleShardSetting makes a single machine use the unit px-machine: see unitConfig.usesMachineUnit.
func singleShardSetting() setting { return setting{"MACHINE_OPTIONS", "--shards 1"} }

// newServerSettings selects px-machine for a new server, unless the units that it replaces are enabled or configured.
func newServerSettings(config unitConfig) []setting {
	hasNodeOptions := config["ROUTER_OPTIONS"] != packagedRouterOptions || config["SHARD_OPTIONS"] != ""
	if hasNodeOptions || config["MACHINE_OPTIONS"] != "" || isEnabled("px-router") {
		return nil
	}
	return []setting{singleShardSetting()}
}

func webPushSetting() setting { return setting{cmdline.EnvName("web-push"), "true"} }

// announceWebPush names the outside hosts that the server contacts, if the added settings enable Web Push.
func announceWebPush(w io.Writer, added []setting) {
	if slices.Contains(added, webPushSetting()) {
		fmt.Fprintf(w, "px: enabled notifications for phones and browsers. To deliver them, this server connects to %s. "+
			"To prevent that, set %s=false in %s, and restart the units\n",
			strings.Join(push.WebServices(), ", "), webPushSetting().name, packageConfig)
	}
}

// webOptionsLine returns the flags with which px-web serves the URL.
func webOptionsLine(c *cli.Context, web *url.URL) string {
	listen, flags := ":"+cmp.Or(web.Port(), "80"), ""
	switch {
	case c.Bool("acme"):
		listen, flags = ":"+cmp.Or(web.Port(), "443"), " --acme"
		if directory := c.String("acme-directory"); directory != "" {
			flags += " --acme-directory " + directory
		}
	case web.Scheme == "https" && os.Getenv(cmdline.EnvName("tls-cert")) != "":
		listen = ":" + cmp.Or(web.Port(), "443")
	case web.Scheme == "https":
		// The empty values keep a certificate that is later added for the nodes from switching this port to HTTPS.
		listen, flags = proxiedWebAddr, " --trusted-proxy 127.0.0.1 --tls-cert= --tls-key="
	case cmdline.IsLocalhost(web):
		listen = "localhost" + listen
	}
	return "--listen " + cmp.Or(c.String("listen"), listen) + flags
}

// missingSettings returns those of setupSettings that the file lacks. px setup never changes a line, so a flag that
// contradicts the file is an error.
func missingSettings(c *cli.Context, config unitConfig) (missing []setting, err error) {
	configured := func(flag string) string { return config.flag(c.App, "web", flag) }
	if err := c.Set("url", cmp.Or(c.String("url"), configured("url"))); err != nil {
		return nil, err
	}
	opts, err := webOptions(c, "url", slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, err
	}
	if opts.URL == nil {
		return nil, cmdline.Usagef("px setup requires --url, as in sudo px setup --url https://chat.example.org --acme")
	}
	if known := configured("url"); known != "" && known != c.String("url") && known != opts.URL.String() {
		return nil, fmt.Errorf("%s already has the URL %s; to change it, edit that file, and then repeat this command", packageConfig, known)
	}
	for _, flag := range []string{"listen", "acme", "acme-directory"} {
		if config["WEB_OPTIONS"] != "" && c.IsSet(flag) && c.String(flag) != configured(flag) {
			return nil, fmt.Errorf("--%s differs from WEB_OPTIONS in %s; edit or remove that line, and then repeat this command", flag, packageConfig)
		}
	}
	for _, s := range setupSettings(c, opts.URL) {
		if config[s.name] == "" {
			missing = append(missing, s)
		}
	}
	return missing, nil
}

const settingsHeading = "\n# Added by px setup.\n"

// addSettings adds settings to config, and appends them to its file. A single write to the existing file keeps its
// owner and permissions, and a killed process adds all lines or none.
func addSettings(path string, config unitConfig, settings []setting) error {
	if len(settings) == 0 {
		return nil
	}
	var text strings.Builder
	text.WriteString(settingsHeading)
	for _, s := range settings {
		config[s.name] = s.value
		if s.name == "MACHINE_OPTIONS" {
			text.WriteString("# px-machine runs the router and the shard, and ignores ROUTER_OPTIONS and SHARD_OPTIONS.\n")
		}
		fmt.Fprintf(&text, "%s=%s\n", s.name, cmdline.Quote(s.value))
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err == nil {
		_, err = f.WriteString(text.String())
		err = errors.Join(err, f.Sync(), f.Close())
	}
	if err != nil {
		return fmt.Errorf("cannot add the settings: %w", err)
	}
	return nil
}
