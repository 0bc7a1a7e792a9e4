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
	"positivity-exchange/cmd/internal/gateway"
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
			flag("listen", "127.0.0.1:2222", "`ADDR` for ssh"),
			flag("advertise", "", "`ADDR` (HOST or HOST:PORT) at which people reach that, for the command that invites others (default: where they came in)"),
			routerFlag(),
			&cli.IntFlag{Name: "places", Value: sshPlaces, Usage: "let at most `N` people in at a time; each takes 1 to 3 MB", EnvVars: []string{env("places")}},
			flag("host-key", "", "`FILE` with the private host key (default: one that the cluster keeps, the same at every px ssh)"),
			flag("former-secret", "", "`FILE` with the cluster's secret before the present one, once after a change by hand: the host key stays the same. After px secret it does so by itself"),
			&cli.StringSliceFlag{Name: "shared-address", Usage: "`ADDR` or network behind which many people are, so that it has no limits as one address; may be repeated; none: not even this machine", EnvVars: []string{env("shared-address")}},
			flag("log-level", "info", "debug, info, warn or error; logs go to standard error"),
		}, secretFlags()...),
		Action: runSSH,
	}
}

// sshPlaces is how many people px ssh and px up let in over ssh, if no flag says another number.
const sshPlaces = 200

// collectAt is by how many percent the memory of px ssh may grow before what is not used any more is collected. Each screen
// takes 1 MB for as long as somebody looks at it, and with the runtime's 100 percent it would take 2. With much less, people who type wait for the collector.
const collectAt = 60

func runSSH(c *cli.Context) error {
	if err := noArgs(c); err != nil {
		return err
	}
	becomeService(c.Context, func() {})
	debug.SetGCPercent(collectAt)
	opts := gateway.Options{Places: c.Int("places"), Public: c.String("advertise")}
	if opts.Places < 1 {
		return usagef("--places %d: at least one person has to have a place", opts.Places)
	}
	var err error
	if opts.Shared, err = sharedAddresses(c.StringSlice("shared-address")); err != nil {
		return err
	}
	if opts.Logger, err = loggerTo(c, os.Stderr); err != nil {
		return err
	}
	if opts.Routers, err = routersOf(c.String("router")); err != nil {
		return err
	}
	server, err := newSSHServer(c, c.String("listen"), opts)
	if err != nil {
		return err
	}
	return ended(c.Context, server.run(c.Context, func(ready string) {
		fmt.Println(ready)
		tellSystemd()
	}))
}

// sshServer is a gateway with its listener.
type sshServer struct {
	*gateway.Gateway
	listener net.Listener
	host     ssh.Signer // nil: the cluster keeps it
	former   []byte     // secret before the present one; nil: there is none
}

// newSSHServer listens on an address for people who come over ssh.
func newSSHServer(c *cli.Context, addr string, opts gateway.Options) (*sshServer, error) {
	var err error
	if err = findData(c); err != nil {
		return nil, err
	}
	if opts.Secret, err = secretNow(c); err != nil {
		return nil, err
	}
	if opts.Dial == nil {
		if opts.Dial, err = memberDial(c); err != nil {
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
	opts.Command = runScript
	s.Gateway = gateway.New(opts)
	return s, nil
}

// secretNow returns a function that reads the secret anew, since px secret may have changed it. While it cannot be read, the
// function returns the last one.
func secretNow(c *cli.Context) (now func() membership.Secret, err error) {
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

// readHostKey reads a private key as ssh-keygen makes it.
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

// run lets people in until ctx ends. tell gets the ready line.
func (s *sshServer) run(ctx context.Context, tell func(ready string)) (err error) {
	defer s.listener.Close() //nolint:errcheck // Run has closed it
	if s.host == nil {
		if s.host, err = s.HostKey(ctx, s.former); err != nil {
			return err
		}
	}
	tell(fmt.Sprintf("ready ssh=%s host-key=%s", s.listener.Addr(), ssh.FingerprintSHA256(s.host.PublicKey())))
	return s.Run(ctx, s.listener, s.host)
}

// runScript carries out a command that somebody gives over ssh.
func runScript(ctx context.Context, s gateway.Script) (exit int) {
	v := &visitor{user: s.User, logIn: s.LogIn, in: s.In, out: s.Out, errs: s.Errs, zone: s.Zone}
	return v.run(ctx, splitRemoteCommand(s.Line))
}

// openSSH lets people in at px up's --ssh, if there is one, until ctx ends and the returned function is called.
// address is where users reach the gateway; it is empty without --ssh.
func openSSH(ctx context.Context, c *cli.Context, cfg app.Config, router string, tell func(ready string)) (address string, wait func(), err error) {
	if c.String("ssh") == "" {
		return "", func() {}, nil
	}
	dial, err := memberDial(c)
	if err != nil {
		return "", nil, err
	}
	server, err := newSSHServer(c, c.String("ssh"), gateway.Options{
		Routers: []string{router}, Dial: dialHere(dial, cfg.Public, router), Places: sshPlaces, Shared: cfg.Shared, Logger: cfg.Logger,
	})
	if err != nil {
		return "", nil, err
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := server.run(ctx, tell); err != nil && ctx.Err() == nil {
			cfg.Logger.Error("nobody comes in over ssh", "err", err)
		}
	}()
	return publicSSH(server.listener.Addr().String(), cfg.Public), func() { <-ended }, nil
}

// publicSSH returns the address of a gateway beside a router with a public address. A gateway that listens on all
// interfaces is reached at the router's public host.
func publicSSH(listening, public string) string {
	host, port, err := net.SplitHostPort(listening)
	publicHost, _, noPublic := net.SplitHostPort(public)
	if err != nil || noPublic != nil || !net.ParseIP(host).IsUnspecified() {
		return listening
	}
	return net.JoinHostPort(publicHost, port)
}

// dialHere returns dial for somebody beside a router: its public address may lead here only from outside.
func dialHere(dial peer.Dial, public, router string) peer.Dial {
	return func(ctx context.Context, addr string) (net.Conn, error) {
		if addr == public {
			addr = router
		}
		return dial(ctx, addr)
	}
}
