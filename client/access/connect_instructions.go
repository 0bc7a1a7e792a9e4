package access

import (
	"cmp"
	"net"
	"strings"

	"positivity-exchange/client/profile"
	"positivity-exchange/comms/wsconn"
)

// AnyUser is the placeholder for a username in a suggested command.
const AnyUser = "NAME"

// SSHCommand returns the command that logs in as user at the SSH gateway with an address: a host, or host:port.
func SSHCommand(address, user string) string {
	return sshCommand(resolveWildcardHost(address, LocalAddresses()), user)
}

// LocalAddresses returns this machine's network addresses.
func LocalAddresses() []net.Addr {
	localAddrs, _ := net.InterfaceAddrs() // on error, the instructions just omit this machine's address
	return localAddrs
}

func sshCommand(address, user string) string {
	host, port, err := net.SplitHostPort(address)
	switch {
	case err != nil:
		return "ssh " + user + "@" + strings.Trim(address, "[]")
	case port == "22":
		return "ssh " + user + "@" + host
	}
	return "ssh -p " + port + " " + user + "@" + host
}

// resolveWildcardHost replaces a wildcard host, which only a listener can use, with one of this machine's addresses.
func resolveWildcardHost(address string, localAddrs []net.Addr) string {
	host, port, err := net.SplitHostPort(address)
	if err != nil || host != "" && !net.ParseIP(host).IsUnspecified() {
		return address
	}
	return net.JoinHostPort(cmp.Or(externalAddress(localAddrs), "localhost"), port)
}

// Config describes how a cluster is reached, as seen from this client.
type Config struct {
	Routers     string // comma-separated router addresses that this client uses
	Public      string // router address for other machines; empty: Routers
	SSH         string // host, or host:port, of the SSH gateway; empty: none is known
	Web         string // URL of the web client; empty: none is known
	Trust       string // the trust root for TLS, in the form that profile.SaveRouters accepts
	Command     string // the command that starts px, such as ./px; empty: px
	Remote      bool   // the user is connected through a gateway, and cannot run commands on this machine
	RunsCluster bool   // this process also runs the cluster
}

// Info holds the addresses at which users reach a cluster.
type Info struct {
	config     Config
	routers    string     // addresses for px client
	ssh        string     // address of the SSH gateway; empty: none is known
	localAddrs []net.Addr // this machine's addresses
}

// New resolves the addresses in config. localAddrs are this machine's network addresses, as returned by
// LocalAddresses.
func New(config Config, localAddrs []net.Addr) Info {
	return Info{config, resolveWildcardHost(cmp.Or(config.Public, config.Routers), localAddrs), resolveWildcardHost(config.SSH, localAddrs), localAddrs}
}

// remoteCommands returns the commands that work on other computers. flags are added to px client.
func (e Info) remoteCommands(user, flags string) (commands []string) {
	if e.ssh != "" && (e.config.Remote || !isLoopbackOnly(e.ssh)) {
		commands = append(commands, sshCommand(e.ssh, user))
	}
	if e.config.Remote || isLoopbackOnly(e.routers) {
		return commands
	}
	client := "px client" + flags + " --router " + e.routers
	switch e.config.Trust {
	case "":
	case profile.TrustSystem:
		client += " --tls"
	default:
		client += " --tls-ca ca.pem, with a copy of " + e.config.Trust + " as ca.pem"
	}
	return append(commands, client)
}

// localCommands returns the commands that work only on this computer. flags are added to px client.
func (e Info) localCommands(user, flags string) (commands []string) {
	if e.config.Remote {
		return nil
	}
	if e.ssh != "" && isLoopbackOnly(e.ssh) {
		commands = append(commands, sshCommand(e.ssh, user))
	}
	if isLoopbackOnly(e.routers) {
		commands = append(commands, withRouterFlags(e.routers, e.config.Trust, cmp.Or(e.config.Command, "px")+" client"+flags))
	}
	return commands
}

// Instructions returns the text that explains how other users connect.
func (e Info) Instructions() string {
	var sentences []string
	if e.config.Web != "" {
		sentences = append(sentences, "Others can open "+e.config.Web+" in a browser")
	}
	remote := e.remoteCommands(AnyUser, "")
	if len(remote) > 0 {
		sentences = append(sentences, "Others can connect with "+strings.Join(remote, " or "))
	}
	if local := e.localCommands(AnyUser, " --user "+AnyUser); len(local) > 0 {
		sentences = append(sentences, "On this machine, others can connect with "+strings.Join(local, " or "))
	}
	_, port, _ := net.SplitHostPort(e.routers) // the port on which px up listens
	// Suggest listening on another address only without TLS, since the certificate may not be valid for that address.
	if host := externalAddress(e.localAddrs); len(remote) == 0 && e.config.RunsCluster && host != "" && e.config.Trust == "" {
		there := net.JoinHostPort(host, port)
		sentences = append(sentences, "To accept other machines, run "+cmp.Or(e.config.Command, "px")+" up --listen "+there+" here, and on those machines px client --router "+there)
	}
	return strings.Join(sentences, " · ") // not a period, which users would copy along with a preceding address
}

// WithCode returns the shell commands that start a login as user and prompt for a device or invitation code. They
// include --connect, because px client would otherwise log in under the last name used on that computer.
func (e Info) WithCode(user string) string {
	if remote := e.remoteCommands(user, " --connect"); len(remote) > 0 {
		return strings.Join(remote, " or ")
	}
	if e.config.Remote {
		return "px client --connect" // the web gateway does not know the routers' public address
	}
	return strings.Join(e.localCommands(user, " --connect"), " or ") + " (only this machine can reach the server)"
}

// isLoopbackOnly reports whether all of the comma-separated addresses are loopback addresses.
func isLoopbackOnly(routers string) bool {
	for _, address := range strings.Split(routers, ",") {
		host, _, err := net.SplitHostPort(strings.TrimSpace(address))
		if origin, notURL := wsconn.Origin(address); notURL == nil {
			host, err = origin.Hostname(), nil
		}
		if err != nil {
			host = strings.TrimSpace(address)
		}
		if ip := net.ParseIP(host); host != "localhost" && (ip == nil || !ip.IsLoopback()) {
			return false
		}
	}
	return true
}

// externalAddress returns the local IPv4 address that other machines are most likely to reach, or "" if there is
// none. It avoids 172.x addresses, which usually belong to containers and are reachable only from their host.
func externalAddress(localAddrs []net.Addr) (best string) {
	for _, addr := range localAddrs {
		network, ok := addr.(*net.IPNet)
		if !ok || network.IP.To4() == nil || !network.IP.IsGlobalUnicast() {
			continue
		}
		if ip := network.IP.String(); best == "" || strings.HasPrefix(best, "172.") {
			best = ip
		}
	}
	return best
}
