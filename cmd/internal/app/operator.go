package app

import (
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

// dialAsOperator connects to the shard at addr and gives it a command. secret is the
// cluster's: whoever has it is an operator. A nil dial means TCP without TLS. The end of ctx
// closes the connection, until the caller calls stop.
func dialAsOperator(ctx context.Context, dial peer.Dial, addr string, secret []byte, command comms.Command) (conn *comms.Conn, stop func() bool, err error) {
	if dial == nil {
		dial = func(ctx context.Context, addr string) (net.Conn, error) { return tlsconn.Dial(ctx, addr, nil) }
	}
	nc, err := dial(ctx, addr)
	if err != nil {
		return nil, nil, err
	}
	conn = comms.NewClientConn(nc)
	stop = context.AfterFunc(ctx, func() { conn.Close() }) //nolint:errcheck // ends the reads
	err = conn.WriteCommand(OperatorHello(secret), command)
	if err != nil {
		stop()
		conn.Close() //nolint:errcheck // the first error counts
		return nil, nil, err
	}
	return conn, stop, nil
}

// OperatorHello returns the hello that authenticates with the cluster secret at a router or shard.
func OperatorHello(secret []byte) comms.Hello {
	ticket, _ := comms.NewKeys(secret).Issue(comms.AsOperator, comms.OperatorUser, time.Now())
	return comms.Hello{Version: comms.Version, User: comms.OperatorUser, Ticket: ticket, As: comms.AsOperator, Device: thisAccount()}
}

// thisAccount tells apart who uses the cluster's secret: comms.Act has it as Device.
func thisAccount() string {
	host, _ := os.Hostname() // "" names the account alone
	account := ""
	if who, err := user.Current(); err == nil {
		account = strings.ReplaceAll(who.Username, ".", "-") + "-"
	}
	return comms.DeviceName(account + host)
}

// AskAsOperator gives a command to the shard or router at addr and returns the answer. A refusal is a
// *comms.Error.
func AskAsOperator(ctx context.Context, dial peer.Dial, addr string, secret []byte, command comms.Command) (comms.Event, error) {
	conn, stop, err := dialAsOperator(ctx, dial, addr, secret, command)
	if err != nil {
		return nil, err
	}
	defer conn.Close() //nolint:errcheck // it is over either way
	defer stop()
	for {
		switch e, err := conn.ReadEvent(); e := e.(type) {
		case nil:
			return nil, err
		case comms.Error:
			return nil, &e
		case comms.Goodbye: // the shard ends, or has too many connections: it has not carried out the command
			return nil, fmt.Errorf("it has ended the connection: %s", e.Reason)
		case comms.LoginSuccessful, comms.Welcome, comms.PingEvent: // a router greets first
		default:
			return e, nil
		}
	}
}
