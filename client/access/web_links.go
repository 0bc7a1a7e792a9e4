package access

import (
	"strings"

	"rsc.io/qr"
)

// Links to the web client carry their codes in the URL fragment, which browsers send to no server. The page only fills
// in its login form from them. Users keep and share such links, so their format must not change.

// DeviceLink returns the link that adds a browser to a user's account. base is the web client's URL.
func DeviceLink(base, user, code string) string { return base + "/#link=" + user + "." + code }

// InvitationLink returns the link with which a new user registers. base is the web client's URL.
func InvitationLink(base, code string) string { return base + "/#invite=" + code }

// SetupLink returns the link with which a new server's first operator registers. base is the web client's URL.
func SetupLink(base, code string) string { return base + "/#setup=" + code }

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
