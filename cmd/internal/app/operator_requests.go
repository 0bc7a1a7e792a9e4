package app

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"os/user"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/comms/tlsconn"
)

// dialAsOperator connects to the node at addr, authenticates with the cluster secret, and sends a command. A nil dial
// means TCP without TLS. Until the caller calls stop, cancelling ctx closes the connection.
func dialAsOperator(ctx context.Context, dial peer.Dial, addr string, secret []byte, command comms.Command) (conn *comms.Conn, stop func() bool, err error) {
	if dial == nil {
		dial = func(ctx context.Context, addr string) (net.Conn, error) { return tlsconn.Dial(ctx, addr, nil) }
	}
	nc, err := dial(ctx, addr)
	if err != nil {
		return nil, nil, err
	}
	conn = comms.NewClientConn(nc)
	stop = context.AfterFunc(ctx, func() { conn.Close() })
	err = conn.WriteCommand(OperatorHello(secret), command)
	if err != nil {
		stop()
		conn.Close()
		return nil, nil, err
	}
	return conn, stop, nil
}

// OperatorHello returns the hello that authenticates with the cluster secret at a router or shard.
func OperatorHello(secret []byte) comms.Hello {
	ticket, _ := comms.NewKeys(secret).Issue(comms.AsOperator, comms.OperatorUser, time.Now())
	return comms.Hello{Version: comms.Version, User: comms.OperatorUser, Ticket: ticket, As: comms.AsOperator, Device: SystemAccount()}
}

// SystemAccount identifies the system user and host that use the cluster secret. Audit entries record it in
// comms.Act.Device. Under sudo, the user is the one who ran sudo.
func SystemAccount() string {
	host, _ := os.Hostname() // Without a host name, the user alone is recorded.
	account := ""
	if who, err := user.Current(); err == nil {
		account = strings.ReplaceAll(cmp.Or(os.Getenv("SUDO_USER"), who.Username), ".", "-") + "-"
	}
	return comms.DeviceName(account + host)
}

// AskAsOperator sends a command to the shard or router at addr, authenticated with the cluster secret, and returns
// the reply. If the node rejects the command, the error is a *comms.Error.
func AskAsOperator(ctx context.Context, dial peer.Dial, addr string, secret []byte, command comms.Command) (comms.Event, error) {
	conn, stop, err := dialAsOperator(ctx, dial, addr, secret, command)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	defer stop()
	for {
		switch e, err := conn.ReadEvent(); e := e.(type) {
		case nil:
			return nil, cmp.Or(ctx.Err(), err) // The end of ctx closes the connection.
		case comms.Error:
			return nil, &e
		case comms.Goodbye: // The shard is stopping or full, and has not executed the command.
			return nil, fmt.Errorf("the server closed the connection: %s", e.Reason)
		case comms.LoginSuccessful, comms.Welcome, comms.ServerInfo, comms.PingEvent: // Skip greetings and pings.
		default:
			return e, nil
		}
	}
}
