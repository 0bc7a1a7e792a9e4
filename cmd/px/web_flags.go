package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/gateway/sitepreview"
	"positivity-exchange/cmd/internal/gateway/webd"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/ops/admin"
	"positivity-exchange/comms/tlsconn"
)

// webURLFlag returns the flag that tells a node where the web client is.
func webURLFlag() cli.Flag {
	return cmdline.StringFlag("web-url", "", "public `URL` of the web client. px uses this URL for the links in QR codes, "+
		"invitations and push notifications, and for webhooks "+
		"(default: with px up --web, the URL of that web gateway; otherwise none)")
}

// embeddedWebFlags returns the flags of px up for its gateway.
func embeddedWebFlags() []cli.Flag {
	web := cmdline.Group("Web client", append([]cli.Flag{
		cmdline.StringFlag("web", "", "run the web gateway on `ADDR` (default: off)"),
		cmdline.StringFlag("web-http", "", "serve the web gateway's /healthz, /readyz and /metrics on `ADDR`, without authentication (default: off)"),
		oldURLFlag(),
		previewHostFlag(),
		pprofFlag(),
		maxWebSessionsFlag(),
		trustedProxyFlag(),
	}, acmeFlags("web-url")...)...)
	return append(web, oidcFlags()...)
}

// acmeFlags returns the flags for obtaining a certificate for the URL in the flag urlFlag.
func acmeFlags(urlFlag string) []cli.Flag {
	return []cli.Flag{
		cmdline.BoolFlag("acme", "automatically obtain and renew a TLS certificate for the host name in --"+urlFlag+". By setting this flag, you accept the certificate authority's terms of service. Connections to port 443 of that host must reach the web gateway. See px help networking."),
		cmdline.StringFlag("acme-directory", "", "ACME directory `URL` of the certificate authority that --acme uses (default: Let's Encrypt)"),
	}
}

func maxWebSessionsFlag() cli.Flag {
	return &cli.IntFlag{
		Name: "max-sessions", Value: defaultWebSessions, EnvVars: []string{cmdline.EnvName("max-sessions")},
		Usage: "allow at most `N` connected browser tabs in total, and at most N/2 from one IP address",
	}
}

func oldURLFlag() cli.Flag {
	return cmdline.StringFlag("old-url", "", "keep serving `URL`, which the web client had earlier, and move its browsers to the "+
		"current URL. Separate several URLs with commas. See px help networking (default: off)")
}

func trustedProxyFlag() cli.Flag {
	return &cli.StringSliceFlag{
		Name: "trusted-proxy", EnvVars: []string{cmdline.EnvName("trusted-proxy")},
		Usage: "trust the reverse proxy at `ADDR`, an IP address or network; may be repeated. For requests from that proxy, px reads the browser's IP address from the X-Forwarded-For header (default: off)",
	}
}

func previewHostFlag() cli.Flag {
	return &cli.StringSliceFlag{
		Name: "preview-host", EnvVars: []string{cmdline.EnvName("preview-host")},
		Usage: "show previews of links to `HOST`, such as github.com, which the web gateway fetches; may be repeated. " +
			"If HOST resolves to a private IP address, also allow its network, as in --preview-host 10.0.0.0/8. " +
			"See px help networking (default: off)",
	}
}

// parseWebURL returns the URL in a flag, written as browsers write an origin, or nil if the flag is not set.
func parseWebURL(c *cli.Context, flag string) (*url.URL, error) {
	return cmdline.ParseOrigin(flag, c.String(flag))
}

// webOptions returns the options that px web and px up share, and loads the certificate. urlFlag names the flag with
// the public URL.
func webOptions(c *cli.Context, urlFlag string, logger *slog.Logger) (opts webd.Options, err error) {
	open := machineOpener(c)
	opts = webd.Options{CheckMachine: machineCheck(c, open), HasCaughtUp: catchUpCheck(open), Logger: logger}
	if opts.MaxSessions = c.Int("max-sessions"); opts.MaxSessions < 1 {
		return opts, cmdline.Usagef("--max-sessions %d: use 1 or more", opts.MaxSessions)
	}
	if opts.URL, err = parseWebURL(c, urlFlag); err != nil {
		return opts, err
	}
	if opts.OldURLs, err = cmdline.ParseOldURLs(c.String("old-url")); err != nil {
		return opts, err
	}
	for _, old := range opts.OldURLs {
		if !cmdline.CanServeBoth(opts.URL, old) {
			return opts, cmdline.Usagef("--old-url %s requires --%s with the same scheme and another host name", old, urlFlag)
		}
	}
	if opts.Provider, err = newProvider(c, urlFlag, opts.URL); err != nil {
		return opts, err
	}
	if opts.LimitExempt, err = limitExemptValue(c); err != nil {
		return opts, err
	}
	proxies := slices.DeleteFunc(c.StringSlice("trusted-proxy"), func(value string) bool { return value == "off" })
	if opts.TrustedProxies, err = parseNetworkFlag("trusted-proxy", proxies); err != nil {
		return opts, err
	}
	isOff := func(value string) bool { return value == "off" || value == "" }
	previewHosts := slices.DeleteFunc(slices.Clone(c.StringSlice("preview-host")), isOff)
	if opts.PreviewHosts, err = sitepreview.ParseHosts(previewHosts); err != nil {
		return opts, cmdline.Usagef("--preview-host %s", err)
	}
	if c.Bool("check-config") {
		for _, warning := range sitepreview.CheckHosts(c.Context, opts.PreviewHosts, net.DefaultResolver.LookupNetIP) {
			fmt.Fprintln(c.App.ErrWriter, "px: warning: --preview-host", warning)
		}
	}
	files, err := nodeTLS(c)
	switch {
	case err != nil:
	case c.Bool("acme"):
		opts.Certificate, err = acmeCertificate(c, urlFlag, opts)
	case files.Cert != "" && opts.URL != nil && opts.URL.Scheme != "https":
		err = cmdline.Usagef("--%s %s: with --tls-cert, the URL must start with https://", urlFlag, opts.URL)
	case files.Cert != "":
		opts.Certificate, err = tlsconn.LoadCertificate(files.Cert, files.Key, logger)
	}
	return opts, err
}

// machineOpener returns a function that reads the current state of the gateway's machine, or returns nil if there is none.
// Its results share their connections, so that the regular checks need no DNS.
func machineOpener(c *cli.Context) func() *admin.Machines {
	var last atomic.Pointer[admin.Machines]
	return func() *admin.Machines {
		machines, _ := openUnsettledMachines(c) // px up reports damaged files.
		if machines != nil {
			machines.Reuse(last.Load())
			last.Store(machines)
		}
		return machines
	}
}

// machineCheck returns the check for the machine that has the gateway's data directory, which may join a cluster later.
func machineCheck(c *cli.Context, open func() *admin.Machines) webd.MachineCheck {
	return func(ctx context.Context) (isOneOfSeveral bool, err error) {
		machines := open()
		if machines == nil {
			err = waitingError(c)
			return err != nil, err
		}
		if machines.HoldsOnlyCopy() {
			return false, nil
		}
		if err = machines.CheckSettled(); err == nil {
			err = machines.CheckMajority(ctx)
		}
		if err != nil {
			err = errors.Join(err, waitingError(c))
		}
		return true, err
	}
}

// catchUpCheck returns webd.Options.HasCaughtUp. While the gateway's machine does not respond, its last answer stays
// valid, because the gateway then uses the other machines.
func catchUpCheck(open func() *admin.Machines) func(context.Context) bool {
	var last atomic.Bool
	return func(ctx context.Context) bool {
		machines := open()
		if machines == nil {
			return true
		}
		if caughtUp, err := machines.HasCaughtUp(ctx); err == nil {
			last.Store(caughtUp)
		}
		return last.Load() || machines.HoldsOnlyCopy()
	}
}

func acmeCertificate(c *cli.Context, urlFlag string, opts webd.Options) (*webd.ACME, error) {
	public := opts.URL
	if c.Command.Name == "web" { // In px up, the files remain in use for the nodes.
		if err := rejectCombination(c, "acme", "tls-cert"); err != nil {
			return nil, err
		}
	}
	if public == nil || public.Scheme != "https" || !strings.Contains(public.Hostname(), ".") || net.ParseIP(public.Hostname()) != nil {
		return nil, cmdline.Usagef("--acme requires --%s with https and a domain name, such as https://chat.example.org", urlFlag)
	}
	directory := c.String("acme-directory")
	if directory == "" {
		directory = webd.DefaultACMEDirectory
	}
	u, err := url.Parse(directory)
	if err != nil || u.Scheme != "https" || u.Hostname() == "" {
		return nil, cmdline.Usagef("--acme-directory %q: use a URL such as %s", directory, webd.DefaultACMEDirectory)
	}
	// Each authority has its own directory, so that a certificate from a staging server is not reused in production.
	dir := filepath.Join(c.String("data"), machine.ACMEDir, u.Hostname())
	peers := func(ctx context.Context, name string) []machine.ACMEFile {
		machines, _ := openMachines(c) // The roster and the secret change over time. px up reports damaged files.
		if machines == nil {
			return nil
		}
		defer machines.Close()
		return machines.ACMEFiles(ctx, u.Hostname()+"/"+name)
	}
	source := webd.NewACME(public.Hostname(), directory, dir, peers, opts.Logger)
	for _, old := range opts.OldURLs {
		source.AddHost(old.Hostname())
	}
	return source, nil
}
