package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/access"
	"positivity-exchange/client/profile"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/gateway"
	"positivity-exchange/cmd/internal/gateway/webd"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
)

// defaultWebSessions is the default limit on open pages, for px web and px up.
const defaultWebSessions = 1000

// tuneWebGC sets the garbage collection target of px web. Most of its heap is the long-lived state of pages, which the
// default of 100 would double. While logins queue, half of what it allocates is such state, so a higher target saves
// collections without raising the peak.
func tuneWebGC(hasLoginBacklog bool) {
	if hasLoginBacklog {
		debug.SetGCPercent(150)
	} else {
		debug.SetGCPercent(50)
	}
}

// plainHTTPWarning is logged by a gateway that other hosts reach without TLS.
const plainHTTPWarning = "the web client uses plain HTTP, so anyone on the network can read messages and take over accounts: see px help networking"

func webCommand() *cli.Command {
	return &cli.Command{
		Name: "web", Usage: "run the web gateway, for browsers and phones",
		UsageText: "px web [OPTIONS]\nexample: px web --listen 192.168.1.5:8000\nexample: px web --listen :443 --url https://chat.example.org --acme",
		Description: "Users open the URL that px web prints at startup, and choose a username. They do not need px installed. The gateway requires a router " +
			"and the cluster secret.\n\nSee px help networking.",
		Before: prepareServer,
		Flags: slices.Concat([]cli.Flag{
			cmdline.StringFlag("listen", "127.0.0.1:8000", "listen for browsers on `ADDR`"),
			&cli.StringFlag{Name: "url", Usage: "public `URL` of the gateway; required if users reach it by a host name or through a proxy", EnvVars: []string{cmdline.EnvName("web-url")}},
			oldURLFlag(),
			previewHostFlag(),
			pprofFlag(),
			// PX_HTTP is the router's port.
			&cli.StringFlag{Name: "http", Usage: "serve /healthz, /readyz and /metrics on `ADDR`, " +
				"without authentication (default: off)", EnvVars: []string{cmdline.EnvName("web-http")}},
			routerFlag(),
			checkConfigFlag(),
			logLevelFlag("info"),
			logFormatFlag(),
		}, cmdline.Group("TLS for browsers", append([]cli.Flag{
			cmdline.FileFlag("tls-cert", "serve HTTPS with the certificate in `FILE` (PEM, with its chain)"),
			cmdline.FileFlag("tls-key", "`FILE` with the private key of the certificate"),
		}, acmeFlags("url")...)...), oidcFlags(), cmdline.Group("Limits",
			maxWebSessionsFlag(),
			limitExemptFlag(),
			trustedProxyFlag(),
		), secretFlags()),
		Action: runWeb,
	}
}

func runWeb(c *cli.Context) error {
	if err := cmdline.NoArgs(c); err != nil {
		return err
	}
	logger, err := loggerTo(c, os.Stderr)
	if err != nil {
		return err
	}
	routers, err := parseRouters(c.String("router"))
	if err != nil {
		return err
	}
	if err := resolveDataDir(c); err != nil {
		return err
	}
	opts, err := webOptions(c, "url", logger)
	if err != nil {
		return err
	}
	cluster, err := gatewayCluster(c, routers)
	if err != nil {
		return err
	}
	if c.Bool("check-config") {
		if err := checkProvider(c, opts); err != nil {
			return err
		}
		return printConfigValid(c)
	}
	service.HandleReload(c.Context, func() {})
	tuneWebGC(false)
	opts.OnLoginBacklog = tuneWebGC
	if err := serveProfiles(c); err != nil {
		return err
	}
	server, err := newWebServer(c.String("listen"), c.String("http"), opts)
	if err != nil {
		return err
	}
	defer returnMemory(c.Context)()
	fmt.Println(server.readyLine())
	service.NotifySystemd()
	var following sync.WaitGroup
	defer following.Wait()
	ctx, stop := context.WithCancel(c.Context)
	defer stop()
	cluster.Live = &gateway.LiveRouter{}
	following.Go(func() { cluster.Follow(ctx, profile.RouterCache(routers)) })
	return server.run(ctx, cluster)
}

func pprofFlag() cli.Flag {
	return cmdline.StringFlag("pprof", "", "with the web gateway, serve Go's profiles at 127.0.0.1:`PORT`/debug/pprof/ (default: off)")
}

func serveProfiles(c *cli.Context) error {
	value := c.String("pprof")
	if value == "" || value == "off" {
		return nil
	}
	port, err := strconv.ParseUint(value, 10, 16)
	if err != nil || port == 0 {
		return cmdline.Usagef("--pprof %s: use a port number, such as 6060", value)
	}
	return service.ServeProfiles(c.Context, int(port))
}

// gatewayCluster returns a gateway's access to the cluster.
func gatewayCluster(c *cli.Context, routers []string) (cluster gateway.Cluster, err error) {
	cluster.Routers = routers
	if cluster.Secret, err = secretReloader(c); err == nil {
		cluster.Dial, err = nodeDialer(c)
	}
	return cluster, err
}

func listenHTTP(what, addr string) (net.Listener, error) {
	listener, err := membership.Listen(addr)
	if err != nil {
		return nil, fmt.Errorf("cannot open the port for the %s: %w; use another address, or port 0 for a free port", what, err)
	}
	return listener, nil
}

// webServer is a gateway with its listeners.
type webServer struct {
	*webd.Server
	listener   net.Listener
	monitoring net.Listener // nil: no metrics are served
	link       string       // the URL that users open
	exposed    bool         // other hosts connect without TLS
}

// newWebServer creates a gateway and listens on addr, and on monitoringAddr unless that is empty or "off".
func newWebServer(addr, monitoringAddr string, opts webd.Options) (*webServer, error) {
	listener, err := listenHTTP("web gateway", addr)
	if err != nil {
		return nil, err
	}
	s := &webServer{Server: webd.New(opts), listener: listener, link: access.WebURL(listener.Addr().String())}
	if monitoringAddr != "" && monitoringAddr != "off" {
		if s.monitoring, err = listenHTTP("metrics of the web gateway", monitoringAddr); err != nil {
			listener.Close()
			return nil, err
		}
	}
	switch {
	case opts.URL != nil:
		s.link = opts.URL.String()
	case opts.Certificate != nil:
		s.link = "https" + strings.TrimPrefix(s.link, "http")
	}
	isLocal := cmdline.IsLocalhost(&url.URL{Host: listener.Addr().String()}) && (opts.URL == nil || cmdline.IsLocalhost(opts.URL))
	if s.exposed = !isLocal && !opts.IsSecure(); s.exposed {
		opts.Logger.Warn(plainHTTPWarning)
	}
	return s, nil
}

// listenAgain reopens the port for browsers, and reports false if ctx ends first. It waits for a port that another
// program has taken, because an exit would also stop the machine's store.
func (s *webServer) listenAgain(ctx context.Context, logger *slog.Logger) bool {
	for {
		listener, err := listenHTTP("web gateway", s.listener.Addr().String())
		if err == nil {
			s.listener = listener
			return true
		}
		logger.Error("cannot open the web port; retrying", "err", err)
		if ctxtime.Sleep(ctx, 2*time.Second) != nil {
			return false
		}
	}
}

func (s *webServer) readyLine() string {
	line := fmt.Sprintf("ready web=%s url=%s", s.listener.Addr(), s.link)
	if s.monitoring != nil {
		line += fmt.Sprint(" http=", s.monitoring.Addr())
	}
	return line
}

// run serves both ports until ctx is cancelled.
func (s *webServer) run(ctx context.Context, cluster gateway.Cluster) error {
	var following sync.WaitGroup
	defer following.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	following.Go(func() { s.FollowLimitExempt(ctx, cluster) })
	if s.monitoring == nil {
		return s.Run(ctx, s.listener, s.link, cluster)
	}
	monitoringEnded := make(chan error, 1)
	go func() { monitoringEnded <- s.RunMonitoring(ctx, s.monitoring, cluster) }()
	err := s.Run(ctx, s.listener, s.link, cluster)
	cancel()
	return errors.Join(err, <-monitoringEnded)
}

// listenEmbeddedWeb creates the gateway of px up, or returns nil without --web. It gives cfg the gateway's URL, so
// it must precede the start of the cluster.
func listenEmbeddedWeb(c *cli.Context, cfg *app.Config) (*webServer, error) {
	if c.String("web") == "" {
		return nil, nil
	}
	opts, err := webOptions(c, "web-url", cfg.Logger)
	if err != nil {
		return nil, err
	}
	if err := serveProfiles(c); err != nil {
		return nil, err
	}
	s, err := newWebServer(c.String("web"), c.String("web-http"), opts)
	if err != nil {
		return nil, err
	}
	cfg.WebURL = s.link
	return s, nil
}

// start runs the gateway of px up, if there is one, until ctx is cancelled. wait blocks until it has stopped.
func (s *webServer) start(ctx context.Context, c *cli.Context, cfg app.Config, router string, printReady func(ready string)) (wait func()) {
	if s == nil {
		return func() {}
	}
	printReady(s.readyLine())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		cluster, err := gatewayCluster(c, []string{router}) // The nodes have already read the same files.
		if err == nil {
			cluster.Dial = dialLocalRouter(cluster.Dial, cfg.Public, router)
			err = s.run(ctx, cluster)
		}
		if err != nil {
			cfg.Logger.Error("the web gateway failed", "err", err)
		}
	}()
	return func() { <-ended }
}
