package access

import (
	"net"
	"strings"

	"rsc.io/qr"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
	"positivity-exchange/comms/wsconn"
)

// Links to the web client carry their codes in the URL fragment, which browsers send to no server. The page only fills
// in its login form from them. Users keep and share such links, so their format must not change.

// DeviceLink returns the link that adds a browser to a user's account. base is the web client's URL.
func DeviceLink(base, user, code string) string { return base + "/#link=" + user + "." + code }

// InvitationLink returns the link with which a new user registers. base is the web client's URL.
func InvitationLink(base, code string) string { return base + "/#invite=" + code }

// SetupLink returns the link with which a new server's first operator registers. base is the web client's URL.
func SetupLink(base, code string) string { return base + "/#setup=" + code }

// LinkCommand returns the shell command that opens a link in the terminal client.
func LinkCommand(link string) string { return "px client " + syntax.ShellQuote(link) }

// Link is the content of a link to a web client.
type Link struct {
	Server string // the gateway's URL
	Code   string // of a device, invitation or setup link
	User   string // of a device link
	Room   string // of a link to a room or a message
	Seq    uint64 // of a link to a message
}

// ParseLink parses a link to a web client. It ignores a fragment that it does not know.
func ParseLink(text string) (Link, error) {
	text = strings.TrimSpace(text)
	origin, err := wsconn.Origin(text)
	if err != nil {
		return Link{}, err
	}
	link := Link{Server: origin.String()}
	if code := state.LinkToCode(text); code != text {
		_, account, _ := strings.Cut(text, "#link=")
		link.User, _, _ = strings.Cut(strings.ToLower(account), ".")
		link.Code = strings.ToLower(code)
		return link, nil
	}
	room, seq, isPermalink := linktext.ParsePermalink(text)
	if !isPermalink {
		seq = 0
	}
	if comms.CheckRoomName(room) == nil {
		link.Room, link.Seq = room, seq
	}
	return link, nil
}

// CommandVariables returns the advice on running commands such as px send as a user of the server at a URL. trust is
// as in Config.
func CommandVariables(server, trust, user string) string {
	variables := "PX_ROUTER=" + syntax.ShellQuote(server) + " PX_USER=" + user
	if trust != "" && trust != profile.TrustSystem {
		variables += " PX_TLS_CA=" + syntax.ShellQuote(trust)
	}
	return "For px send and px tail, set: export " + variables
}

// GuessURL returns the URL that a user may have meant by a domain name, or "" for any other router address. Without a
// scheme, the name selects the router's own port, which px setup does not open.
func GuessURL(router string) string {
	host := strings.TrimSuffix(strings.TrimSuffix(router, ":8080"), ":443")
	if !strings.Contains(host, ".") || strings.ContainsAny(host, ":,/#@ ") || net.ParseIP(host) != nil {
		return ""
	}
	return "https://" + host
}

// WebURL returns the URL of a web client that listens on address without TLS.
func WebURL(address string) string { return "http://" + resolveWildcardHost(address, LocalAddresses()) }

// QRCode is a square of modules, row by row, without a margin. Dark modules are true.
type QRCode [][]bool

// NewQRCode encodes a link. It returns nil if the link is too long.
func NewQRCode(link string) QRCode {
	code, err := qr.Encode(link, qr.L)
	if err != nil {
		return nil
	}
	rows := make(QRCode, code.Size)
	for y := range rows {
		for x := range code.Size {
			rows[y] = append(rows[y], code.Black(x, y))
		}
	}
	return rows
}

// Lines draws the code and a margin with block characters, two rows per line. They must be shown in black on white.
func (q QRCode) Lines() (lines []string) {
	const margin = 2
	bit := func(x, y int) int {
		if min(x, y) >= 0 && max(x, y) < len(q) && q[y][x] {
			return 1
		}
		return 0
	}
	for y := -margin; y < len(q)+margin; y += 2 {
		var line strings.Builder
		for x := -margin; x < len(q)+margin; x++ {
			line.WriteString([]string{" ", "▀", "▄", "█"}[bit(x, y)+2*bit(x, y+1)])
		}
		lines = append(lines, line.String())
	}
	return lines
}
