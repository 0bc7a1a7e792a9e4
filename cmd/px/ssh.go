package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"runtime/debug"
	"sync"

	"github.com/urfave/cli/v2"
	"golang.org/x/crypto/ssh"

	"positivity-exchange/client/profile"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/gateway/sshd"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/membership"
	"positivity-exchange/resources/textfile"
)

func sshCommand() *cli.Command {
	return &cli.Command{
		Name: "ssh", Usage: "run the SSH gateway", UsageText: "px ssh [OPTIONS]\nexample: px ssh --listen 192.168.1.5:2222",
		Description: "Users open the client with ssh NAME@HOST, and do not need px installed. If NAME is not registered and the user has " +
			"an SSH key, px creates the account NAME for that key. The gateway offers no shell, but scripts can run the commands " +
			"\"send\", \"get\", \"tail\", \"search\" and \"rooms\":\n" +
			"  make 2>&1 | ssh HOST send ci\n\nSee px help networking.",
		Before: prepareServer,
		Flags: append([]cli.Flag{
			cmdline.StringFlag("listen", "127.0.0.1:2222", "listen for SSH connections on `ADDR`"),
			cmdline.StringFlag("advertise", "", "public `ADDR` (HOST or HOST:PORT) of the gateway, shown in invitations (default: the address at which the inviting user connected to the gateway)"),
			&cli.StringFlag{Name: "http", Usage: "serve /metrics on `ADDR`, without authentication (default: off)",
				EnvVars: []string{cmdline.EnvName("ssh-http")}},
			routerFlag(),
			&cli.IntFlag{Name: "max-sessions", Value: defaultSSHSessions, Usage: "allow at most `N` concurrent sessions; each uses 1 to 3 MB of memory", EnvVars: []string{cmdline.EnvName("max-sessions")}},
			cmdline.FileFlag("host-key", "`FILE` with the private SSH host key (default: a key that is stored in the cluster and shared by all SSH gateways)"),
			cmdline.FileFlag("former-secret", "`FILE` with the previous cluster secret, which the gateway uses to decrypt the stored SSH host key. Start the gateway once with this flag if you replaced the secret by hand. You do not need this flag after a rotation with px secret"),
			limitExemptFlag(),
			checkConfigFlag(),
			logLevelFlag("info"),
			logFormatFlag(),
		}, secretFlags()...),
		Action: runSSH,
	}
}

// defaultSSHSessions is the default limit on concurrent SSH sessions, for px ssh and px up.
const defaultSSHSessions = 200

// sshGCPercent is the garbage collection target of px ssh. Each session's screen holds 1 MB, which the default of 100
// would double. With a much lower value, typing users would wait for the collector.
const sshGCPercent = 60

func runSSH(c *cli.Context) error {
	if err := cmdline.NoArgs(c); err != nil {
		return err
	}
	opts := sshd.Options{MaxSessions: c.Int("max-sessions"), Public: c.String("advertise")}
	if opts.MaxSessions < 1 {
		return cmdline.Usagef("--max-sessions %d: use 1 or more", opts.MaxSessions)
	}
	var err error
	if opts.LimitExempt, err = limitExemptValue(c); err != nil {
		return err
	}
	if opts.Logger, err = loggerTo(c, os.Stderr); err != nil {
		return err
	}
	if opts.Routers, err = parseRouters(c.String("router")); err != nil {
		return err
	}
	if c.Bool("check-config") {
		if _, err := configureSSHServer(c, &opts); err != nil {
			return err
		}
		return printConfigValid(c)
	}
	service.HandleReload(c.Context, func() {})
	debug.SetGCPercent(sshGCPercent)
	server, err := newSSHServer(c, c.String("listen"), opts)
	if err != nil {
		return err
	}
	var background sync.WaitGroup
	defer background.Wait()
	ctx, stop := context.WithCancel(c.Context)
	defer stop()
	if addr := c.String("http"); addr != "" && addr != "off" {
		listener, err := listenHTTP("metrics of the SSH gateway", addr)
		if err != nil {
			return err
		}
		background.Go(func() { server.ServeMetrics(ctx, listener) })
	}
	background.Go(func() { server.FollowRouters(ctx, profile.RouterCache(opts.Routers)) })
	return ignoreCanceled(c.Context, server.run(c.Context, func(ready string) {
		fmt.Println(ready)
		service.NotifySystemd()
	}))
}

// sshServer is a gateway with its listener.
type sshServer struct {
	*sshd.Server
	listener net.Listener
	host     ssh.Signer // nil: use the host key stored in the cluster
	former   []byte     // the previous cluster secret; nil if there is none
}

// configureSSHServer reads the secret and the key files that the flags name. It completes opts.
func configureSSHServer(c *cli.Context, opts *sshd.Options) (*sshServer, error) {
	var err error
	if err = resolveDataDir(c); err != nil {
		return nil, err
	}
	if opts.Secret, err = secretReloader(c); err != nil {
		return nil, err
	}
	if opts.Dial == nil {
		if opts.Dial, err = nodeDialer(c); err != nil {
			return nil, err
		}
	}
	s := &sshServer{}
	if file := c.String("host-key"); file != "" {
		if s.host, err = readHostKey(file); err != nil {
			return nil, err
		}
	}
	if file := c.String("former-secret"); file != "" {
		former, err := membership.ReadSecret("", file, "")
		if err != nil {
			return nil, err
		}
		s.former = former.Present
	}
	return s, nil
}

// newSSHServer creates a gateway and listens on addr.
func newSSHServer(c *cli.Context, addr string, opts sshd.Options) (*sshServer, error) {
	s, err := configureSSHServer(c, &opts)
	if err != nil {
		return nil, err
	}
	if s.listener, err = membership.Listen(addr); err != nil {
		return nil, fmt.Errorf("%w; use another address, or port 0 for a free port", err)
	}
	opts.Command = runRemoteCommand
	s.Server = sshd.New(opts)
	return s, nil
}

// secretReloader returns a function that rereads the secret on every call, because px secret may have rotated it. If
// reading fails, the function returns the last good value.
func secretReloader(c *cli.Context) (now func() membership.Secret, err error) {
	last, err := readSecret(c)
	var mu sync.Mutex
	return func() membership.Secret {
		mu.Lock()
		defer mu.Unlock()
		if secret, err := readSecret(c); err == nil {
			last = secret
		}
		return last
	}, err
}

// readHostKey reads a private key in the format of ssh-keygen.
func readHostKey(file string) (ssh.Signer, error) {
	b, err := textfile.Read(file)
	if err != nil {
		return nil, fmt.Errorf("cannot read the SSH host key: %w", err)
	}
	host, err := ssh.ParsePrivateKey(b)
	if err != nil {
		return nil, fmt.Errorf("cannot parse the SSH host key %s: %w; create a key with ssh-keygen -t ed25519 -N '' -f FILE", file, err)
	}
	return host, nil
}

// run serves SSH connections until ctx is cancelled. It first calls printReady with the line that announces that the
// gateway is ready.
func (s *sshServer) run(ctx context.Context, printReady func(ready string)) (err error) {
	defer s.listener.Close()
	if s.host == nil {
		if s.host, err = s.HostKey(ctx, s.former); err != nil {
			return err
		}
	}
	printReady(fmt.Sprintf("ready ssh=%s host-key=%s", s.listener.Addr(), ssh.FingerprintSHA256(s.host.PublicKey())))
	var following sync.WaitGroup
	defer following.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	following.Go(func() { s.FollowLimitExempt(ctx) })
	return s.Run(ctx, s.listener, s.host)
}

// runRemoteCommand runs a command received over SSH.
func runRemoteCommand(ctx context.Context, s sshd.Script) (exit int) {
	v := &remoteUser{user: s.User, logIn: s.LogIn, in: s.In, out: s.Out, errs: s.Errs, zone: s.Zone}
	args, err := splitRemoteCommand(s.Line)
	if err != nil {
		return exitCode(ctx, err, s.Errs)
	}
	return v.run(ctx, args)
}

// startEmbeddedSSH starts a gateway at the --ssh address of px up. The gateway runs until ctx is cancelled, and wait blocks
// until it has stopped. address is where users reach it, and is empty without --ssh.
func startEmbeddedSSH(ctx context.Context, c *cli.Context, cfg app.Config, router string, printReady func(ready string)) (address string, wait func(), err error) {
	if c.String("ssh") == "" {
		return "", func() {}, nil
	}
	dial, err := nodeDialer(c)
	if err != nil {
		return "", nil, err
	}
	server, err := newSSHServer(c, c.String("ssh"), sshd.Options{
		Routers: []string{router}, Dial: dialLocalRouter(dial, cfg.Public, router), MaxSessions: defaultSSHSessions,
		LimitExempt: exemptNetworks(cfg.Flags), Logger: cfg.Logger,
	})
	if err != nil {
		return "", nil, err
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := server.run(ctx, printReady); err != nil && ctx.Err() == nil {
			cfg.Logger.Error("the SSH gateway failed", "err", err)
		}
	}()
	return publicSSHAddr(server.listener.Addr().String(), cfg.Public), func() { <-ended }, nil
}

// publicSSHAddr returns the address at which users reach an SSH gateway that runs in the same process as a router with
// a public address. A gateway that listens on all interfaces is reached at the router's public host.
func publicSSHAddr(listening, public string) string {
	host, port, err := net.SplitHostPort(listening)
	publicHost, _, noPublic := net.SplitHostPort(public)
	if err != nil || noPublic != nil || !net.ParseIP(host).IsUnspecified() {
		return listening
	}
	return net.JoinHostPort(publicHost, port)
}

// dialLocalRouter wraps dial to replace the router's public address with its local one, because the public address
// may only be reachable from outside.
func dialLocalRouter(dial peer.Dial, public, router string) peer.Dial {
	return func(ctx context.Context, addr string) (net.Conn, error) {
		if addr == public {
			addr = router
		}
		return dial(ctx, addr)
	}
}
