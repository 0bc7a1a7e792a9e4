// Package webd is the web gateway. It listens for browsers, limits their connections and sessions, and logs them in to
// the cluster through package gateway. The page and its sessions are in package client/web.
//
//	server.go    options, the HTTP server and the session limit; read it first
//	request.go   the Host check, and the address of a user behind a proxy
//	forward.go   px clients, webhooks and the HTTP API, which routers serve
//	listener.go  connection limits
//	acme.go      certificates from an ACME certificate authority
//	metrics.go   the monitoring port
package webd
