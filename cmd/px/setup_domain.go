package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/web"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/ctxtime"
)

// gatewayTimeout is how long px setup waits for a restarted gateway to serve a URL.
const gatewayTimeout = 15 * time.Second

func retireURLFlag() cli.Flag {
	return &cli.StringFlag{Name: "retire-url", Usage: "stop serving `URL`, which the server had before a change of --url"}
}

// domains are a server's URL, and the earlier ones that it still serves.
type domains struct {
	current string
	old     []string
}

// changeDomain applies a new --url, an edited PX_WEB_URL and --retire-url to a server that has an operator, and reports
// whether px setup is done. While the server has old URLs it always restarts the gateway, so that repeating px setup
// finishes a change that has failed.
func changeDomain(c *cli.Context, config unitConfig, state *machine.State) (done bool, err error) {
	configured := config.flag(c.App, "web", "url")
	wanted, err := cmdline.ParseOrigin("url", cmp.Or(c.String("url"), configured))
	if configured == "" || wanted == nil {
		return false, err
	}
	running := runningURL(c)
	earlier, err := cmdline.ParseOldURLs(strings.Join([]string{configured, running, config.flag(c.App, "web", "old-url")}, ","))
	earlier = slices.DeleteFunc(earlier, func(u *url.URL) bool { return *u == *wanted })
	hasNothingToDo := len(earlier) == 0 && !c.IsSet("retire-url")
	if hasNothingToDo || err != nil {
		return false, err
	}
	if isSetUp, err := preparePackageStorage(c); !isSetUp || err != nil {
		return false, err
	}
	next, err := planDomains(c, config, wanted, earlier)
	if err == nil && c.IsSet("retire-url") {
		if err = awaitGateway(c, config, next.current); err != nil {
			err = fmt.Errorf("cannot retire %s before the new URL works: %w", c.String("retire-url"), err)
		}
	}
	if err == nil {
		err = saveDomains(c, config, next)
	}
	if err == nil { // The nodes put the URL into links.
		err = startUnits(c, config, state, running != next.current)
	}
	if err == nil && running == next.current {
		err = systemctl(c.Context, "restart", "px-web")
	}
	if err == nil {
		err = checkDomains(c, config, next)
	}
	if err != nil {
		return false, err
	}
	printDomainAdvice(c, config, next, state != nil && !state.SQLite)
	return !c.IsSet("machine"), nil
}

// runningURL returns the URL with which this host's router was started, or "". After an edit, the file no longer has it.
func runningURL(c *cli.Context) string {
	if systemctl(c.Context, "is-active", "px-router", "px-machine") != nil {
		return ""
	}
	return clusterWebURL(c)
}

// planDomains decides which of the earlier URLs the server keeps.
func planDomains(c *cli.Context, config unitConfig, wanted *url.URL, earlier []*url.URL) (domains, error) {
	next := domains{current: wanted.String()}
	retired, err := parseWebURL(c, "retire-url")
	if err != nil {
		return next, err
	}
	isRetired := func(u *url.URL) bool { return retired != nil && *u == *retired }
	if c.IsSet("retire-url") && !slices.ContainsFunc(earlier, isRetired) {
		return next, fmt.Errorf("cannot retire %s: this server has no such old URL; see PX_OLD_URL in %s",
			c.String("retire-url"), packageConfig)
	}
	configured, _ := cmdline.ParseOrigin("url", config.flag(c.App, "web", "url")) // changeDomain has parsed it.
	for _, old := range earlier {
		switch fits := cmdline.CanServeBoth(wanted, old) && wanted.Port() == old.Port(); {
		case !fits && *old == *configured:
			return next, fmt.Errorf("px setup changes only the host name in %s; for another scheme or port, "+
				"edit PX_WEB_URL and WEB_OPTIONS in %s, and then repeat this command", old, packageConfig)
		case isRetired(old), slices.Contains(next.old, old.String()):
		case fits, cmdline.CanServeBoth(wanted, old) && strings.Contains(config["PX_OLD_URL"], old.String()):
			next.old = append(next.old, old.String())
		default:
			fmt.Fprintf(c.App.ErrWriter, "px: warning: %s stops working, because it has another scheme or port. "+
				"Browsers may have to be linked again; see px help setup.md\n", old)
		}
	}
	return next, nil
}

// saveDomains changes config and its file, unless that contradicts a flag or an option line.
func saveDomains(c *cli.Context, config unitConfig, next domains) error {
	settings := []setting{{"PX_WEB_URL", next.current}, {"PX_OLD_URL", cmp.Or(strings.Join(next.old, ","), "off")}}
	changed := maps.Clone(config)
	for _, s := range settings {
		changed[s.name] = s.value
	}
	for _, line := range optionLines() {
		for _, o := range parseOptions(c.App.Command(line.command), config[line.variable]) {
			if slices.Contains([]string{"url", "web-url", "old-url"}, o.name) {
				return fmt.Errorf("%s in %s has --%s, so nothing was changed; move its value to PX_WEB_URL or PX_OLD_URL, "+
					"and then repeat this command", line.variable, packageConfig, o.name)
			}
		}
	}
	missing, err := missingSettings(c, changed)
	if err != nil {
		return err
	}
	settings = slices.DeleteFunc(settings, func(s setting) bool { return config[s.name] == s.value })
	maps.Copy(config, changed)
	if err := replaceSettings(packageConfig, settings); err != nil {
		return err
	}
	announceWebPush(c.App.ErrWriter, missing)
	return addSettings(packageConfig, config, missing)
}

// replaceSettings turns the lines that set some variables into comments, and appends the new values. The file only
// grows, so a single write suffices, as in addSettings.
func replaceSettings(path string, settings []setting) error {
	text, err := os.ReadFile(path)
	if err != nil || len(settings) == 0 {
		return err
	}
	text = append(text, "\n# Changed by px setup.\n"...)
	for _, s := range settings {
		text = regexp.MustCompile(`(?m)^[ \t]*`+s.name+`[ \t]*=`).ReplaceAll(text, []byte("#$0"))
		text = fmt.Appendf(text, "%s=%s\n", s.name, cmdline.Quote(s.value))
	}
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err == nil {
		_, err = f.Write(text)
		err = errors.Join(err, f.Sync(), f.Close())
	}
	if err != nil {
		return fmt.Errorf("cannot change the settings: %w", err)
	}
	return nil
}

// printDomainAdvice prints what the operator and the users have to do after a change.
func printDomainAdvice(c *cli.Context, config unitConfig, d domains, hasOtherMachines bool) {
	say := func(format string, args ...any) { fmt.Fprintf(c.App.ErrWriter, "px: "+format+"\n", args...) }
	say("the server runs at %s", d.current)
	if hasOtherMachines {
		say("every machine needs this command, one at a time; see px help setup.md")
	}
	if c.IsSet("retire-url") {
		say("retired %s. Earlier backups lack the browsers' new keys: run sudo systemctl start px-backup", c.String("retire-url"))
		return
	}
	say("users must set up passkeys, browser notifications and home screen apps again at the new URL")
	if config.flag(c.App, "web", "oidc-issuer") != "" {
		say("register the redirect URI %s at your single sign-on provider. If sign-on is required, "+
			"run sudo px sso require again, so that clients show the new URL", d.current+web.CallbackPath)
	}
	for _, old := range d.old {
		say("%s keeps working, and signed-in browsers move from there by themselves", old)
		say("a terminal keeps its account with: px user register --router %s --same-as %s NAME", d.current, old)
		say("once all users, bots and webhook senders have moved, run: sudo px setup --retire-url %s", old)
	}
}

// checkDomains returns an error unless the gateway serves the current URL. An old URL causes only a warning.
func checkDomains(c *cli.Context, config unitConfig, d domains) error {
	err := awaitCertificate(c, config)
	if err == nil {
		err = awaitGateway(c, config, d.current)
	}
	for _, old := range d.old {
		if oldErr := awaitGateway(c, config, old); oldErr != nil {
			fmt.Fprintln(c.App.ErrWriter, "px: warning:", oldErr)
		} else if err != nil {
			return fmt.Errorf("%w. %s still works; to return to it, run sudo px setup --url %[2]s", err, old)
		}
	}
	return err
}

// awaitGateway waits until this host's gateway serves a URL. It connects to the gateway's port, because a server often
// cannot reach its own public address.
func awaitGateway(c *cli.Context, config unitConfig, link string) error {
	flag := func(name string) string { return config.flag(c.App, "web", name) }
	scheme, host := "http://", hostOf(link)
	if flag("acme") == "true" || flag("tls-cert") != "" {
		scheme = "https://"
	}
	ctx, cancel := context.WithTimeout(c.Context, gatewayTimeout)
	defer cancel()
	address := scheme + dialableAddr(cmp.Or(flag("listen"), proxiedWebAddr)) + web.URLsPath
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return err
	}
	_, request.Host, _ = strings.Cut(link, "://")
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{
		ServerName: host, InsecureSkipVerify: true, //nolint:gosec // this host need not trust a private authority
		VerifyConnection: func(s tls.ConnectionState) error { return s.PeerCertificates[0].VerifyHostname(host) },
	}}}
	for {
		response, err := client.Do(request)
		if err == nil {
			body, _ := io.ReadAll(response.Body) // An incomplete list lacks the URL.
			response.Body.Close()
			if slices.Contains(strings.Fields(string(body)), link) {
				return nil
			}
			err = fmt.Errorf("it responds with status %d", response.StatusCode)
		}
		if ctxtime.Sleep(ctx, 250*time.Millisecond) != nil {
			return fmt.Errorf("the gateway does not serve %s: %w; see journalctl -u px-web", link, err)
		}
	}
}
