package push

import (
	"bytes"
	"encoding/json"
	"net/url"
	"strings"

	"positivity-exchange/comms/linktext"
	"positivity-exchange/resources/textfile"
)

// maxWebBody limits an encrypted body. The standard allows 4,096 bytes, which Firefox on Android rejects.
const maxWebBody = 2048

// WebMessage is a notification for browsers.
type WebMessage struct {
	Title, Body string
	Room        string // the room that a tap opens; empty for a test notification
	Seq         uint64 // the message that a tap shows; 0 if unknown
}

// webPayload is the format of declarative Web Push, which Safari displays without a script. In other browsers, the web
// client's service worker reads it. A browser may still have the worker of an earlier release.
type webPayload struct {
	Format       int `json:"web_push"`
	Badge        int `json:"app_badge,omitempty"`
	Notification struct {
		Title    string `json:"title"`
		Body     string `json:"body"`
		Tag      string `json:"tag,omitempty"`
		Navigate string `json:"navigate"`
	} `json:"notification"`
}

// payload returns the plain text of a push message. It shortens the longest lines until the message fits.
func (m WebMessage) payload(webURL string) ([]byte, error) {
	p := webPayload{Format: 8030}
	p.Notification.Title, p.Notification.Tag, p.Notification.Navigate = m.Title, m.Room, webURL+"/"
	if m.Room != "" {
		p.Badge = 1 // Shards do not count unread messages. The page corrects the number.
		p.Notification.Navigate += "#" + url.PathEscape(m.Room)
	}
	if m.Room != "" && m.Seq != 0 {
		p.Notification.Navigate = linktext.Permalink(webURL, m.Room, m.Seq)
	}
	for width := maxWebBody; ; width = width * 9 / 10 {
		lines := strings.Split(m.Body, "\n")
		for i, line := range lines {
			lines[i] = textfile.Shorten(line, width, " …")
		}
		p.Notification.Body = strings.Join(lines, "\n")
		var b bytes.Buffer
		encoder := json.NewEncoder(&b)
		encoder.SetEscapeHTML(false)
		if err := encoder.Encode(p); err != nil || b.Len()+encryptionOverhead <= maxWebBody || width == 0 {
			return b.Bytes(), err
		}
	}
}
