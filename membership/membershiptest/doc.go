// Package membershiptest provides an in-memory network for cluster tests, and two ways to simulate gossip on it. It
// works inside a testing/synctest bubble, on the bubble's clock. Start with network.go.
//
// A Network connects Hosts, which listen and dial like sockets. A test can partition two hosts, or freeze, kill or
// power off a host.
//
// Host.Gossip is a transport for the real memberlist: its packets can be lost, and its streams go through the
// Network. Views replaces memberlist where a run must be cheap and nodes must disagree: each View learns of changes
// late, and is sometimes wrong.
package membershiptest
