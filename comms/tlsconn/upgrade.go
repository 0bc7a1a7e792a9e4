package tlsconn

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/rawconn"
)

// upgradeFrame asks a plaintext port to switch to TLS, and the server repeats it to agree. Its first byte begins no
// other frame. Releases without upgrades reply with an error.
const upgradeFrame = "\x01TLS\n"

// ErrNoUpgrade means that a server has declined to switch to TLS.
var ErrNoUpgrade = errors.New("the node declined to encrypt the connection")

// Upgrade switches nc, a new connection to the plaintext port at addr, to TLS. On error it closes nc.
func Upgrade(ctx context.Context, nc net.Conn, addr string, config *tls.Config) (net.Conn, error) {
	limited, cancel := context.WithTimeout(ctx, comms.DialTimeout)
	defer cancel()
	stop := context.AfterFunc(limited, func() { nc.Close() })
	err := requestUpgrade(nc)
	if !stop() {
		err = limited.Err()
	}
	if err != nil {
		nc.Close()
		return nil, fmt.Errorf("start TLS with %s: %w", addr, err)
	}
	return Client(ctx, nc, addr, config)
}

func requestUpgrade(nc net.Conn) error {
	if _, err := io.WriteString(nc, upgradeFrame); err != nil {
		return err
	}
	reader := comms.NewReader(nc, comms.MaxEventFrame, 0) // It cannot buffer a part of the handshake, which the client begins.
	for {
		frame, err := reader.Next()
		if err != nil || string(frame)+"\n" == upgradeFrame {
			return err
		}
		switch event, _ := comms.DecodeEvent(frame); event := event.(type) {
		case comms.LoginSuccessful: // A router greets first.
		case comms.Error:
			return fmt.Errorf("%w: %s", ErrNoUpgrade, event.Code)
		default:
			return ErrNoUpgrade
		}
	}
}

// AcceptUpgrade sends greeting, and performs the server side of Upgrade if the client begins with it. Otherwise it
// returns nc itself, from which it has read nothing. On error it closes nc.
func AcceptUpgrade(ctx context.Context, nc net.Conn, greeting []byte, config *tls.Config, role string) (net.Conn, error) {
	stop := context.AfterFunc(ctx, func() { nc.Close() })
	nc.SetDeadline(time.Now().Add(comms.DialTimeout))
	agreed, err := agreeToUpgrade(nc, greeting)
	nc.SetDeadline(time.Time{})
	if !stop() {
		err = ctx.Err()
	}
	switch {
	case err != nil:
		nc.Close()
		return nil, fmt.Errorf("greet %s: %w", nc.RemoteAddr(), err)
	case agreed:
		return Accept(ctx, nc, config, role)
	}
	return nc, nil
}

func agreeToUpgrade(nc net.Conn, greeting []byte) (agreed bool, err error) {
	if len(greeting) > 0 {
		if _, err := nc.Write(greeting); err != nil {
			return false, err
		}
	}
	if rawconn.Peek(nc) != upgradeFrame[0] {
		return false, nil // The caller's reader handles silence and errors.
	}
	if _, err := io.ReadFull(nc, make([]byte, len(upgradeFrame))); err != nil {
		return false, err
	}
	_, err = io.WriteString(nc, upgradeFrame)
	return true, err
}
