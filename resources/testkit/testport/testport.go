// Package testport reserves ports for tests that must know an address before its server starts, or that restart a
// server. Other tests listen on port 0. Only tests may import the package.
package testport

import (
	"net"
	"os"
	"strconv"
	"sync/atomic"
	"testing"
)

// Block is the number of consecutive ports that Reserve returns. It suffices for a machine of px up.
const Block = 16

// The ports are below those that kernels assign to connections and those in the releases' stored data, and above those
// that browsers refuse to open.
const (
	lowest = 10_100
	blocks = 750
)

// tried makes a process use the blocks in turn, because clients remember the clusters of earlier tests by address.
var tried atomic.Int64

// Reserve returns the first of Block free loopback ports. No other call returns them until the test ends, not even in
// another process: the test listens on the port after the block, which serves as a lock that a crash releases.
func Reserve(t testing.TB) int {
	t.Helper()
	for range blocks {
		first := lowest + (os.Getpid()+int(tried.Add(1)))%blocks*(Block+1)
		lock, err := net.Listen("tcp", loopback(first+Block))
		if err != nil {
			continue
		}
		if isFree(first) {
			t.Cleanup(func() { lock.Close() })
			return first
		}
		lock.Close()
	}
	t.Fatal("no ports are free")
	return 0
}

// Addr is like Reserve, but returns the first port as an address.
func Addr(t testing.TB) string {
	t.Helper()
	return loopback(Reserve(t))
}

func isFree(first int) bool {
	for port := first; port < first+Block; port++ {
		ln, err := net.Listen("tcp", loopback(port))
		if err != nil {
			return false
		}
		ln.Close()
	}
	return true
}

func loopback(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }
