// Package gateway lets people in over ssh who have nothing of px installed: they see the terminal client, which runs in
// this process, and their scripts can give some of px's commands. There is no shell here, and nothing is forwarded.
//
// Somebody walked through: ssh says a name and offers keys. The gateway asks a router which keys log in under the name,
// and takes one of those, or the first one if the name is free. Once ssh has proven that the person has the private key,
// the gateway vouches for it at every login to the cluster (comms.Keys.Vouch). The routers decide whose the name is, as
// for everybody else, so what the gateway has heard before only chooses between keys.
//
// # The files
//
//   - person.go: who somebody is. These are the rules, without connections.
//   - login.go: asks them of ssh and of a router.
//   - hostkey.go: how people know the gateway again, whichever of the cluster's it is.
//   - session.go: what ssh may ask for once somebody is in.
//   - lineterminal.go: echo and line editing for terminals that get line mode.
//   - gateway.go: connections, their limits, and the end of everything.
package gateway
