package push

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"positivity-exchange/comms/server/allowlist"
)

// Tokens holds the operator's access tokens, by server origin.
type Tokens map[string]string

// ParseTokens parses the text of a token file. Each line has a server URL and a token, such
// as "https://ntfy.sh tk_abc". Blank lines and lines that start with # are ignored. Errors never quote the text.
func ParseTokens(text string) (Tokens, error) {
	tokens := Tokens{}
	for i, line := range strings.Split(text, "\n") {
		fields := strings.Fields(line)
		if len(fields) == 0 || strings.HasPrefix(fields[0], "#") {
			continue
		}
		server, err := url.Parse(strings.TrimSuffix(fields[0], "/"))
		switch {
		case err != nil, len(fields) != 2, server.Scheme != "http" && server.Scheme != "https", server.User != nil, server.Path != "":
			return nil, fmt.Errorf("line %d: expected a server URL and a token, such as: https://ntfy.sh tk_abc", i+1)
		case strings.ContainsFunc(fields[1], func(r rune) bool { return r <= ' ' || r > '~' }):
			return nil, fmt.Errorf("line %d: the token must be printable ASCII", i+1)
		}
		tokens[originOf(server)] = fields[1]
	}
	return tokens, nil
}

// originOf returns the scheme, host and port of a URL. Tokens are matched by origin, so that a user cannot make px send a
// token for an HTTPS server in clear text by choosing an http:// topic.
func originOf(u *url.URL) string { return u.Scheme + "://" + allowlist.HostOf(u) }

// authorize sets the request's credentials: the user's own from the topic URL, or else the operator's token for the server.
func (h Hosts) authorize(request *http.Request) {
	user := request.URL.User
	if password, has := user.Password(); has {
		request.SetBasicAuth(user.Username(), password) // ntfy treats the password as a token if the username is empty
	} else if user.Username() != "" {
		request.SetBasicAuth("", user.Username())
	} else if token := h.Tokens[originOf(request.URL)]; token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
}
