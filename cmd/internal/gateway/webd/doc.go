// Package webd is the web gateway. It listens for browsers, limits their sessions, and logs them in to the cluster
// through package gateway. The page and its sessions are in package client/web. Read server.go first.
package webd
