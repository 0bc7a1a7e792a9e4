package linktext

import (
	"net/url"
	"strconv"
	"strings"
)

// Permalink returns the link to a message, URL/#ROOM/NUMBER. web is the URL of the web client; without one, the link
// is only the fragment.
func Permalink(web, room string, seq uint64) string {
	if web != "" {
		web = strings.TrimSuffix(web, "/") + "/"
	}
	return web + "#" + room + "/" + strconv.FormatUint(seq, 10)
}

// ParsePermalink returns the message that a permalink names. It ignores the URL before the fragment, and does not
// validate the room's name.
func ParsePermalink(link string) (room string, seq uint64, ok bool) {
	_, fragment, _ := strings.Cut(link, "#")
	fragment, err := url.PathUnescape(fragment)
	if err != nil {
		return "", 0, false
	}
	room, number, _ := strings.Cut(fragment, "/")
	seq, err = strconv.ParseUint(number, 10, 64)
	return room, seq, err == nil && room != "" && seq > 0
}
