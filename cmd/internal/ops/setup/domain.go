package setup

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"positivity-exchange/client/web"
	"positivity-exchange/cmd/internal/cmdline"
)

// domainChange is the result of a new --url, an edited PX_WEB_URL or --retire-url.
type domainChange struct {
	configured, wanted *url.URL
	earlier            []*url.URL // the other URLs that the file or the running router has
	running            string     // the URL of the running router. After an edit, the file lacks it.
}

// findDomainChange returns nil if the server has only ever had one URL. Otherwise px setup always restarts the gateway,
// so that a repeat finishes a change that has failed.
func (p *planner) findDomainChange() (*domainChange, error) {
	configured, err := cmdline.ParseOrigin("url", p.config.web("url"))
	if configured == nil {
		return nil, err
	}
	d := domainChange{configured: configured, wanted: cmp.Or(p.req.URL, configured), running: p.probes.RunningURL()}
	d.earlier, err = cmdline.ParseOldURLs(strings.Join([]string{configured.String(), d.running, p.config.web("old-url")}, ","))
	d.earlier = slices.DeleteFunc(d.earlier, func(u *url.URL) bool { return *u == *d.wanted })
	if len(d.earlier) == 0 && p.req.RetireURL == nil {
		return nil, err
	}
	return &d, err
}

func (p *planner) changeDomain(d domainChange) error {
	current := d.wanted.String()
	old, err := p.keptURLs(d)
	if err != nil {
		return err
	}
	for _, line := range OptionLines() {
		for _, o := range p.config.options(line) {
			if slices.Contains([]string{"url", "web-url", "old-url"}, o.name) {
				return fmt.Errorf("%s in %s has --%s, so nothing was changed; move its value to PX_WEB_URL or PX_OLD_URL, "+
					"and then repeat this command", line.Variable, ConfigFile, o.name)
			}
		}
	}
	p.config.Values["PX_WEB_URL"] = current
	p.config.Values["PX_OLD_URL"] = cmp.Or(strings.Join(old, ","), "off")
	if err := p.addWebSettings(); err != nil {
		return err
	}
	if p.req.RetireURL != nil {
		p.awaitGateway(current)
		p.advise(". %s cannot be retired before the new URL works", p.req.RetireURL)
	}
	p.save(false)
	becomesMachine := p.req.Machine != "" && p.Machine == nil
	restartsNodes := d.running != current || becomesMachine // The nodes put the URL into links.
	p.startUnits(restartsNodes)
	if !restartsNodes {
		p.add(Systemctl, "restart", "px-web")
	}
	for _, link := range old {
		p.awaitGateway(link)
		p.steps[len(p.steps)-1].Optional = true
	}
	checks := len(p.steps)
	p.awaitCertificate()
	p.awaitGateway(current)
	for i := checks; i < len(p.steps) && len(old) > 0; i++ {
		p.steps[i].Advice = ". To return to the old URL, run sudo px setup --url " + old[0]
	}
	p.adviseUsers(current, old)
	p.finish()
	return nil
}

// keptURLs decides which of the earlier URLs the server keeps.
func (p *planner) keptURLs(d domainChange) (kept []string, err error) {
	retired := p.req.RetireURL
	isRetired := func(u *url.URL) bool { return retired != nil && *u == *retired }
	wasRetired := p.Unfinished && !isRetired(d.wanted) // An interrupted run may have removed the URL from the file.
	if retired != nil && !wasRetired && !slices.ContainsFunc(d.earlier, isRetired) {
		return nil, fmt.Errorf("cannot retire %s: this server has no such old URL; see PX_OLD_URL in %s", retired, ConfigFile)
	}
	for _, old := range d.earlier {
		canServe := cmdline.CanServeBoth(d.wanted, old)
		switch fits := canServe && d.wanted.Port() == old.Port(); {
		case !fits && *old == *d.configured:
			return nil, fmt.Errorf("px setup changes only the host name in %s; for another scheme or port, "+
				"edit PX_WEB_URL and WEB_OPTIONS in %s, and then repeat this command", old, ConfigFile)
		case isRetired(old), slices.Contains(kept, old.String()):
		case fits, canServe && strings.Contains(p.config.Values["PX_OLD_URL"], old.String()):
			kept = append(kept, old.String())
		default:
			p.say("warning: %s stops working, because it has another scheme or port. "+
				"Browsers may have to be linked again; see px help setup.md", old)
		}
	}
	return kept, nil
}

// awaitGateway connects to the gateway's port, because a server often cannot reach its own public address.
func (p *planner) awaitGateway(link string) {
	scheme := "http://"
	if p.config.web("acme") == "true" || p.config.web("tls-cert") != "" {
		scheme = "https://"
	}
	p.add(AwaitGateway, scheme+DialableAddr(cmp.Or(p.config.web("listen"), ProxiedWebAddr))+web.URLsPath, link)
}

// adviseUsers prints what the operator and the users have to do after a change.
func (p *planner) adviseUsers(current string, old []string) {
	p.say("the server runs at %s", current)
	if p.Machine != nil && !p.Machine.SQLite {
		p.say("every machine needs this command, one at a time; see px help setup.md")
	}
	if p.req.RetireURL != nil {
		p.say("retired %s. Earlier backups lack the browsers' new keys: run sudo systemctl start px-backup", p.req.RetireURL)
		return
	}
	p.say("users must set up passkeys, browser notifications and home screen apps again at the new URL")
	if p.config.web("oidc-issuer") != "" {
		p.say("register the redirect URI %s at your single sign-on provider. If sign-on is required, "+
			"run sudo px sso require again, so that clients show the new URL", current+web.CallbackPath)
	}
	for _, link := range old {
		p.say("%s keeps working, and signed-in browsers move from there by themselves", link)
		p.say("a terminal keeps its account with: px user register --router %s --same-as %s NAME", current, link)
		p.say("once all users, bots and webhook senders have moved, run: sudo px setup --retire-url %s", link)
	}
}
