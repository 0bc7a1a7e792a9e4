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
		Name: "ssh", Usage: "let people in over ssh, who need nothing of px", UsageText: "px ssh [OPTIONS]\nexample: px ssh --listen 192.168.1.5:2222",
		Description: "ssh NAME@HOST then opens the client, and a free name belongs to the ssh key that came with it first. Scripts\n" +
			"give commands: make 2>&1 | ssh HOST send ci. There is no shell.",
		Before: relaxTimers,
		Flags: append([]cli.Flag{
			cmdline.StringFlag("listen", "127.0.0.1:2222", "`ADDR` for ssh"),
			cmdline.StringFlag("advertise", "", "`ADDR` (HOST or HOST:PORT) at which people reach that, for the command that invites others (default: where they came in)"),
			routerFlag(),
			&cli.IntFlag{Name: "places", Value: defaultSSHSessions, Usage: "let at most `N` people in at a time; each takes 1 to 3 MB", EnvVars: []string{cmdline.EnvName("places")}},
			cmdline.StringFlag("host-key", "", "`FILE` with the private host key (default: one that the cluster keeps, the same at every px ssh)"),
			cmdline.StringFlag("former-secret", "", "`FILE` with the cluster's secret before the present one, once after a change by hand: the host key stays the same. After px secret it does so by itself"),
			&cli.StringSliceFlag{Name: "shared-address", Usage: "`ADDR` or network behind which many people are, so that it has no limits as one address; may be repeated; none: not even this machine", EnvVars: []string{cmdline.EnvName("shared-address")}},
			cmdline.StringFlag("log-level", "info", "debug, info, warn or error; logs go to standard error"),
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
	service.HandleReload(c.Context, func() {})
	debug.SetGCPercent(sshGCPercent)
	opts := sshd.Options{MaxSessions: c.Int("places"), Public: c.String("advertise")}
	if opts.MaxSessions < 1 {
		return cmdline.Usagef("--places %d: at least one person has to have a place", opts.MaxSessions)
	}
	var err error
	if opts.LimitExempt, err = parseLimitExempt(c.StringSlice("shared-address")); err != nil {
		return err
	}
	if opts.Logger, err = loggerTo(c, os.Stderr); err != nil {
		return err
	}
	if opts.Routers, err = parseRouters(c.String("router")); err != nil {
		return err
	}
	server, err := newSSHServer(c, c.String("listen"), opts)
	if err != nil {
		return err
	}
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

// newSSHServer creates a gateway and listens on addr.
func newSSHServer(c *cli.Context, addr string, opts sshd.Options) (*sshServer, error) {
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
	if s.listener, err = membership.Listen(addr); err != nil {
		return nil, fmt.Errorf("%w: name another address, or port 0 for any free one", err)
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
		return nil, fmt.Errorf("host key: %w", err)
	}
	host, err := ssh.ParsePrivateKey(b)
	if err != nil {
		return nil, fmt.Errorf("host key %s: %w; ssh-keygen -t ed25519 -N '' -f FILE makes one", file, err)
	}
	return host, nil
}

// run serves SSH connections until ctx is cancelled. It first passes the ready line to printReady.
func (s *sshServer) run(ctx context.Context, printReady func(ready string)) (err error) {
	defer s.listener.Close()
	if s.host == nil {
		if s.host, err = s.HostKey(ctx, s.former); err != nil {
			return err
		}
	}
	printReady(fmt.Sprintf("ready ssh=%s host-key=%s", s.listener.Addr(), ssh.FingerprintSHA256(s.host.PublicKey())))
	return s.Run(ctx, s.listener, s.host)
}

// runRemoteCommand runs a command received over SSH.
func runRemoteCommand(ctx context.Context, s sshd.Script) (exit int) {
	v := &remoteUser{user: s.User, logIn: s.LogIn, in: s.In, out: s.Out, errs: s.Errs, zone: s.Zone}
	return v.run(ctx, splitRemoteCommand(s.Line))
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
		Routers: []string{router}, Dial: dialLocalRouter(dial, cfg.Public, router), MaxSessions: defaultSSHSessions, LimitExempt: cfg.LimitExempt, Logger: cfg.Logger,
	})
	if err != nil {
		return "", nil, err
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := server.run(ctx, printReady); err != nil && ctx.Err() == nil {
			cfg.Logger.Error("nobody comes in over ssh", "err", err)
		}
	}()
	return publicSSHAddr(server.listener.Addr().String(), cfg.Public), func() { <-ended }, nil
}

// publicSSHAddr returns the address of a gateway beside a router with a public address. A gateway that listens on all
// interfaces is reached at the router's public host.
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
