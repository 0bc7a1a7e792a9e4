// Package gateway has the parts that do not depend on how users reach a gateway. A gateway runs the client on the
// server, for users who have not installed px. It holds the cluster secret, authenticates each user in its own way, and
// then vouches for the user's key and address at every login to the cluster (comms.Keys.Vouch). The routers still
// decide who owns a name, as for any other client.
//
// Cluster queries routers and logs users in, and SessionLimiter limits concurrent sessions. This package accepts no
// connections: package sshd is the SSH gateway, and package webd is the web gateway.
package gateway
