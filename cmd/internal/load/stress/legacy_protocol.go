package stress

import (
	"bytes"
	"context"
	"net"
	"strings"

	"positivity-exchange/comms"
)

// Legacy is the Dialect of legacy clients, which px's routers serve. Each session has one connection, to a router,
// for all its rooms.
type Legacy struct{ *Px }

// Numbered implements Dialect.
func (Legacy) Numbered() bool { return false }

// Place implements Dialect. The result is the same for all rooms; Connect picks routers round-robin.
func (o Legacy) Place(string) string { return strings.Join(o.routers, ",") }

// Addrs lists the shards that serve the rooms of Prepare, and the routers.
func (o Legacy) Addrs() []string { return append(o.Px.Addrs(), o.routers...) }

// Login implements Dialect. Legacy clients have no tickets, and the server assigns their names in the greeting.
func (Legacy) Login(context.Context, string) (string, error) { return "", nil }

// Connect implements Dialect. It reads the greeting.
func (o Legacy) Connect(ctx context.Context, _, _, _ string) (net.Conn, error) {
	nc, _, err := o.open(ctx, o.nextRouter(), func(conn *comms.Conn) error {
		_, err := conn.ReadEvent()
		return err
	})
	return nc, err
}

// AppendSend implements Dialect.
func (Legacy) AppendSend(dst []byte, r *Room, _, content []byte) []byte {
	return comms.AppendCommand(dst, comms.SendMessage{Room: r.Name, Content: string(content)})
}

// Next implements Dialect.
func (o Legacy) Next(b []byte, f *Frame) (int, error) {
	if rest, ok := bytes.CutPrefix(b, messageStart); ok {
		if rest, ok = parseLegacyMessage(rest, f); ok {
			return len(b) - len(rest), nil
		}
	}
	return o.Px.Next(b, f)
}

// parseLegacyMessage reads a message that has neither id nor sequence, without allocating. It
// returns false if there are escapes, or if the line has not arrived completely.
func parseLegacyMessage(b []byte, f *Frame) (rest []byte, ok bool) {
	if f.Room, b, ok = cutAtQuote(b, `","u":"`); !ok {
		return nil, false
	}
	if _, b, ok = cutAtQuote(b, `","c":"`); !ok {
		return nil, false
	}
	f.Kind = Message
	f.Content, b, ok = cutAtQuote(b, "\"}\r\n")
	return b, ok && bytes.IndexByte(f.Content, '\\') < 0
}
