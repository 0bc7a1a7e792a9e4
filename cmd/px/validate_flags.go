package main

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/comms"
	"positivity-exchange/comms/wsconn"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog"
)

// checkFlags validates a command's flag values before the command runs. A value that can never be valid is a usage
// error. A flag name has the same meaning in every command.
func checkFlags(c *cli.Context) error {
	for _, f := range c.Command.Flags {
		if err := checkFlag(c, f); err != nil {
			return err
		}
	}
	return nil
}

func checkFlag(c *cli.Context, f cli.Flag) error {
	name := f.Names()[0]
	if strings.HasPrefix(name, "nats-") && c.String("store") == "" && isOnCommandLine(c, f) {
		return cmdline.Usagef("--%s requires NATS storage; add --store nats://host[,host...]", name)
	}
	acceptsOff := []string{"http", "ssh", "web", "web-url", "webhook-listen", "webhook-url", "public", "after-backup"}
	if slices.Contains(acceptsOff, name) && c.String(name) == "off" {
		return c.Set(name, "")
	}
	if name == "data" && c.String(name) == "" && !c.IsSet(name) {
		return resolveDataDirEarly(c)
	}
	// Commands that prefer the cluster secret ignore PX_USER, but a URL does not accept the secret.
	if user := os.Getenv(cmdline.EnvName(name)); name == "user" && user != "" && !c.IsSet(name) && wsconn.IsURL(c.String("router")) {
		return c.Set(name, user)
	}
	if name == "router" {
		if _, err := parseRequestTimeout(); err != nil {
			return err
		}
	}
	switch f.(type) {
	case *cli.StringFlag:
		if why := valueProblem(name, c.String(name)); why != "" {
			return cmdline.Usagef("--%s %q: %s", name, c.String(name), why)
		}
	case *cli.StringSliceFlag:
		for _, v := range c.StringSlice(name) {
			if name == "join" && machine.IsToken(v) { // Never quote a token in an error.
				if c.Command.Name != "up" && isOnCommandLine(c, f) {
					return cmdline.Usagef("--join: only px up accepts a join token")
				}
				continue
			}
			if why := valueProblem(name, v); why != "" {
				return cmdline.Usagef("--%s %q: %s", name, v, why)
			}
		}
	case *cli.DurationFlag:
		if d := c.Duration(name); d < 0 {
			return cmdline.Usagef("--%s %s: the duration cannot be negative", name, d)
		}
	case *cli.IntFlag:
		if n := c.Int(name); name == "shards" && (n < 1 || n > membership.Partitions) {
			return cmdline.Usagef("--shards %d: use 1 to %d", n, membership.Partitions)
		} else if (name == "count" || name == "limit") && n < 0 {
			return cmdline.Usagef("--%s %d: use a positive number, or omit the flag for no limit", name, n)
		}
	}
	return nil
}

// isOnCommandLine reports whether a flag is set and none of its environment variables is. Variables do not count,
// because they may be meant for other processes or for the nats command.
func isOnCommandLine(c *cli.Context, f cli.Flag) bool {
	d, ok := f.(cli.DocGenerationFlag)
	return ok && c.IsSet(f.Names()[0]) && !slices.ContainsFunc(d.GetEnvVars(), func(v string) bool { return os.Getenv(v) != "" })
}

// rejectCombination returns a usage error if any of the other flags, which have no effect together with flag, is on
// the command line.
func rejectCombination(c *cli.Context, flag string, others ...string) error {
	for _, f := range c.Command.Flags {
		if name := f.Names()[0]; slices.Contains(others, name) && isOnCommandLine(c, f) {
			return cmdline.Usagef("--%s and --%s cannot be combined; px %s --help describes them", flag, name, c.Command.Name)
		}
	}
	return nil
}

// valueProblem describes what is wrong with a flag's value, or returns "" if it is valid. For most flags, an empty
// value means unset.
func valueProblem(name, value string) string {
	if name == "data" && value == "" {
		return "a directory is required"
	}
	if value == "" {
		return ""
	}
	var err error
	switch name {
	case "name":
		err = membership.CheckName(value)
	case "user", "from":
		err = comms.CheckUserName(value)
	case "id":
		err = comms.CheckID(value)
	case "since":
		_, err = comms.ParsePosition(value)
	case "sync":
		_, err = roomlog.ParseSync(value)
	case "nats-stream-size":
		_, err = jetstreamlog.ParseSize(value)
	case "store":
		if err = jetstreamlog.CheckURL(value); err != nil {
			err = fmt.Errorf("%w; to store rooms in SQLite files in the data directory instead, omit --store", err)
		}
	case "listen", "http", "gossip", "web":
		if _, port, err := net.SplitHostPort(value); err != nil || !isPort(port) {
			return "use host:port; port 0 selects a free port"
		}
	case "advertise":
		if !isHostOrHostPort(value) {
			return "use host:port, or only a host (for IPv6, [::1]:7000 or ::1)"
		}
	case "join":
		err = membership.CheckJoin(value)
	}
	if err != nil {
		return err.Error()
	}
	return ""
}

// isHostOrHostPort reports whether addr is host:port or just a host.
func isHostOrHostPort(addr string) bool {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		host, port = addr, "0"
	}
	_, err = netip.ParseAddr(host)
	return isPort(port) && (err == nil || host != "" && !strings.ContainsAny(host, ":/[] "))
}

// isPort reports whether port is a number or the name of a service.
func isPort(port string) bool {
	_, err := net.LookupPort("tcp", port)
	return err == nil
}
