// Package webd is the web gateway. It listens for browsers, limits their connections and sessions, and logs them in to
// the cluster through package gateway. The page and its sessions are in package client/web.
//
//	server.go    options, the HTTP server and the session limit; read it first
//	request.go   the Host check, and the address of a user behind a proxy
//	forward.go   px clients, webhooks and the HTTP API, which routers serve
//	listener.go  connection limits
//	acme.go      certificates from an ACME certificate authority
//	metrics.go   the monitoring port
//
// # Protections
//
//   - CSRF and clickjacking: WebSockets and POST requests require an Origin header that matches the gateway's URL, and
//     other sites cannot frame the page. The cookie is HttpOnly, SameSite=Lax and, over HTTPS, Secure.
//   - DNS rebinding: the Host header must be an IP address, localhost or the host of --url.
//   - HTML or scripts in user text: the gateway escapes it, and removes characters that override the text direction.
//     Only http, https and mailto URLs become links. The Content Security Policy forbids inline code and other origins.
//   - A link that signs the user in to an attacker's account: a link only fills in the login form, which the user must
//     submit.
//   - Invalid input: a malformed or oversized message closes only the sender's connection.
//   - Forwarded connections: a signed forward command makes the router apply the limits of the user's address, and
//     reject the cluster secret. Cookies grant nothing there.
package webd
