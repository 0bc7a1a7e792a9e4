package mail

import (
	"errors"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
)

// Server is the operator's SMTP server.
type Server struct {
	host        string
	port        int
	user        string // empty if the server requires no login
	startsInTLS bool   // otherwise the connection uses STARTTLS
}

// ParseServer parses smtp://[USER@]HOST[:PORT], which uses STARTTLS, or smtps://…, which uses TLS from the start. Its errors
// do not quote the text, which may contain a password.
func ParseServer(text string) (Server, error) {
	errSyntax := errors.New("use a URL such as smtp://USER@mail.example.org:587 or smtps://USER@mail.example.org:465")
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || strings.Trim(u.Path, "/")+u.RawQuery+u.Fragment != "" {
		return Server{}, errSyntax
	}
	if _, hasPassword := u.User.Password(); hasPassword {
		return Server{}, errors.New("the URL must not contain the password; store that with px config set smtp-password")
	}
	defaultPorts := map[string]int{"smtp": 587, "smtps": 465}
	s := Server{host: u.Hostname(), port: defaultPorts[u.Scheme], user: u.User.Username(), startsInTLS: u.Scheme == "smtps"}
	if s.port == 0 {
		return Server{}, errSyntax
	}
	if u.Port() != "" {
		port, err := strconv.ParseUint(u.Port(), 10, 16)
		if err != nil || port == 0 {
			return Server{}, errSyntax
		}
		s.port = int(port)
	}
	return s, nil
}

// isLocal reports whether connections to the server stay on this host.
func (s Server) isLocal() bool {
	ip, err := netip.ParseAddr(s.host)
	return s.host == "localhost" || err == nil && ip.IsLoopback()
}
