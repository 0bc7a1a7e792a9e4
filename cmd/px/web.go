package main

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/access"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/gateway/webd"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/membership"
)

// defaultWebSessions is the default limit on open pages, for px web and px up.
const defaultWebSessions = 1000

func webCommand() *cli.Command {
	return &cli.Command{
		Name: "web", Usage: "run the web gateway, for browsers and phones",
		UsageText:   "px web [OPTIONS]\nexample: px web --listen 192.168.1.5:8000\nexample: px web --url https://chat.example.org",
		Description: "Users open the printed link and choose a name. They do not need px installed.\n\nSee px help web.",
		Before:      relaxTimers,
		Flags: append([]cli.Flag{
			cmdline.StringFlag("listen", "127.0.0.1:8000", "listen for browsers on `ADDR`"),
			&cli.StringFlag{Name: "url", Usage: "public `URL` of the gateway; required if users reach it by a host name", EnvVars: []string{cmdline.EnvName("web-url")}},
			routerFlag(),
			&cli.IntFlag{Name: "max-sessions", Value: defaultWebSessions, Usage: "allow at most `N` open pages", EnvVars: []string{cmdline.EnvName("max-sessions")}},
			logLevelFlag("info"),
		}, secretFlags()...),
		Action: runWeb,
	}
}

// webURLFlag returns the flag that tells a node where the web client is.
func webURLFlag() cli.Flag {
	return cmdline.StringFlag("web-url", "", "public `URL` of the web client, for QR codes, invitations and push notifications (default: none, or that of --web)")
}

// parseWebURL returns the URL in a flag, or nil if the flag is not set.
func parseWebURL(c *cli.Context, flag string) (*url.URL, error) {
	text := strings.TrimRight(c.String(flag), "/")
	if text == "" {
		return nil, nil
	}
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || text != u.Scheme+"://"+u.Host {
		return nil, cmdline.Usagef("--%s %q: use a URL without a path, such as https://chat.example.org", flag, text)
	}
	return u, nil
}

func runWeb(c *cli.Context) (err error) {
	if err := cmdline.NoArgs(c); err != nil {
		return err
	}
	service.HandleReload(c.Context, func() {})
	opts := webd.Options{MaxSessions: c.Int("max-sessions")}
	if opts.MaxSessions < 1 {
		return cmdline.Usagef("--max-sessions %d: use 1 or more", opts.MaxSessions)
	}
	if opts.URL, err = parseWebURL(c, "url"); err != nil {
		return err
	}
	if opts.Logger, err = loggerTo(c, os.Stderr); err != nil {
		return err
	}
	if opts.Cluster.Routers, err = parseRouters(c.String("router")); err != nil {
		return err
	}
	if err = resolveDataDir(c); err != nil {
		return err
	}
	if opts.Cluster.Secret, err = secretReloader(c); err != nil {
		return err
	}
	if opts.Cluster.Dial, err = nodeDialer(c); err != nil {
		return err
	}
	listener, err := listenForBrowsers(c.String("listen"))
	if err != nil {
		return err
	}
	fmt.Println(webReadyLine(listener, opts.URL))
	service.NotifySystemd()
	return webd.New(opts).Run(c.Context, listener)
}

func listenForBrowsers(addr string) (net.Listener, error) {
	listener, err := membership.Listen(addr)
	if err != nil {
		return nil, fmt.Errorf("%w; use another address, or port 0 for any free port", err)
	}
	return listener, nil
}

// webReadyLine returns the line that a gateway prints once it listens.
func webReadyLine(listener net.Listener, public *url.URL) string {
	link := access.WebURL(listener.Addr().String())
	if public != nil {
		link = public.String()
	}
	return fmt.Sprintf("ready web=%s url=%s", listener.Addr(), link)
}

// embeddedWeb is the gateway of px up. The zero value stands for a px up without --web.
type embeddedWeb struct{ listener net.Listener }

// listenEmbeddedWeb listens on the --web address, and gives cfg the gateway's URL unless --web-url has. This must
// precede the start of the cluster, whose nodes put the URL into links.
func listenEmbeddedWeb(c *cli.Context, cfg *app.Config) (w embeddedWeb, err error) {
	if c.String("web") == "" {
		return w, nil
	}
	if w.listener, err = listenForBrowsers(c.String("web")); err == nil && cfg.WebURL == "" {
		cfg.WebURL = access.WebURL(w.listener.Addr().String())
	}
	return w, err
}

// start serves browsers until ctx is cancelled. wait blocks until the gateway has stopped.
func (w embeddedWeb) start(ctx context.Context, c *cli.Context, cfg app.Config, router string, printReady func(ready string)) (wait func(), err error) {
	if w.listener == nil {
		return func() {}, nil
	}
	opts := webd.Options{MaxSessions: defaultWebSessions, Logger: cfg.Logger}
	if opts.URL, err = parseWebURL(c, "web-url"); err != nil {
		return nil, err
	}
	if opts.Cluster.Secret, err = secretReloader(c); err != nil {
		return nil, err
	}
	dial, err := nodeDialer(c)
	if err != nil {
		return nil, err
	}
	opts.Cluster.Routers, opts.Cluster.Dial = []string{router}, dialLocalRouter(dial, cfg.Public, router)
	printReady(webReadyLine(w.listener, opts.URL))
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := webd.New(opts).Run(ctx, w.listener); err != nil {
			cfg.Logger.Error("the web gateway has stopped", "err", err)
		}
	}()
	return func() { <-ended }, nil
}
