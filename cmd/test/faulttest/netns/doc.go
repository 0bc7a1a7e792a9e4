// Package netns runs the processes of a fault test on a virtual network that can be
// partitioned, made lossy and throttled. Each machine is a network namespace with a veth link
// to one bridge. The test process has a link, too, so it reaches every machine by address
// without entering a namespace. The package does not depend on what runs on the machines.
// Read network.go first.
//
//	n, err := netns.New() // errors.Is(err, netns.ErrUnavailable): skip
//	defer n.Close()
//	m, err := n.Machine("s1")
//	err = m.Start(exec.Command("px", "shard", "--listen", m.Addr()+":7000", ...))
//	heal, err := n.Cut(netns.Cut{From: ..., To: ..., Both: true, Ports: []int{7946}})
//
// The namespaces are anonymous: each exists only while the test process holds its descriptor or
// a process runs in it. Removing the bridge's namespace removes all links, including the test
// process's. A killed test therefore leaves nothing behind. Concurrent tests cannot collide,
// because each reserves its subnet through an abstract socket, which also disappears with its
// process.
//
// All packets between machines cross the bridge, where nft filters them.
package netns
