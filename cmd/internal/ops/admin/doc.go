// Package admin performs operator actions that are authenticated with the cluster secret: commands to shards and
// routers, purges, account deletion and secret rotation.
//
// It does not parse flags, prompt or print results; the commands in cmd/px do. Operators who log in to an account use
// package client instead.
//
// Start with client.go. Purge (purge.go) and Rotation (secret_rotation.go) build on Client.
package admin
