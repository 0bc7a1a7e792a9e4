package webd

import (
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

const forwardedFor = "X-Forwarded-For"

// screenRequests rejects requests for an unknown host, and replaces a trusted proxy's address with the user's.
func (s *Server) screenRequests(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !isOwnHost(r.Host, s.opts.URL) && urlWithHost(s.opts.OldURLs, r.Host) == nil {
			s.unknownHosts.Add(1)
			http.Error(w, "Unknown host name. If you run this server, set its public URL with px web --url, or with px up --web-url.",
				http.StatusMisdirectedRequest)
			return
		}
		peer, header := parseAddr(r.RemoteAddr), r.Header.Values(forwardedFor)
		if len(header) > 0 && len(s.opts.TrustedProxies) == 0 && (peer.IsLoopback() || peer.IsPrivate()) {
			s.proxyWarning.Do(func() {
				s.opts.Logger.Warn("ignoring " + forwardedFor + ", so per-address limits cannot tell users apart: pass the proxy's address to --trusted-proxy")
			})
		}
		if r.Header.Get("Sec-WebSocket-Key") != "" && !isUpgrade(r) {
			s.upgradeWarning.Do(func() {
				s.opts.Logger.Warn("users cannot connect, because a proxy does not pass WebSockets: " +
					"make it forward the Upgrade and Connection headers; see px help networking")
			})
		}
		r = r.Clone(r.Context())
		r.RemoteAddr = netip.AddrPortFrom(userAddr(peer, header, s.opts.TrustedProxies), 0).String()
		next.ServeHTTP(w, r)
	})
}

// isUpgrade reports whether a request has both headers that start a WebSocket.
func isUpgrade(r *http.Request) bool {
	connection := strings.ToLower(strings.Join(r.Header.Values("Connection"), ","))
	return r.Header.Get("Upgrade") != "" && strings.Contains(connection, "upgrade")
}

// isOwnHost reports whether a Host header is an IP address, localhost or the host of the public URL. Otherwise any site
// could point its own name at the gateway, and use its visitors' browsers to reach it (DNS rebinding).
func isOwnHost(header string, public *url.URL) bool {
	host := (&url.URL{Host: header}).Hostname()
	_, err := netip.ParseAddr(host)
	return err == nil || strings.EqualFold(host, "localhost") || public != nil && strings.EqualFold(host, public.Hostname())
}

// urlWithHost returns the URL that has the host name of a Host header, or nil.
func urlWithHost(urls []*url.URL, header string) *url.URL {
	for _, u := range urls {
		if strings.EqualFold(u.Hostname(), (&url.URL{Host: header}).Hostname()) {
			return u
		}
	}
	return nil
}

// userAddr returns the address of the user who has sent a request through peer. Each proxy appends the address of its
// own peer to the header, so the entries are read from the right, and only as long as a trusted proxy has written them.
func userAddr(peer netip.Addr, header []string, proxies []netip.Prefix) netip.Addr {
	for _, entry := range slices.Backward(strings.Split(strings.Join(header, ","), ",")) {
		next := parseAddr(strings.TrimSpace(entry))
		if !next.IsValid() || !slices.ContainsFunc(proxies, func(network netip.Prefix) bool { return network.Contains(peer) }) {
			break
		}
		peer = next
	}
	return peer
}

// parseAddr parses an IP address with or without a port. It returns the zero Addr for anything else.
func parseAddr(text string) netip.Addr {
	addr, err := netip.ParseAddr(text)
	if err != nil {
		withPort, _ := netip.ParseAddrPort(text)
		addr = withPort.Addr()
	}
	return addr.Unmap().WithZone("")
}
