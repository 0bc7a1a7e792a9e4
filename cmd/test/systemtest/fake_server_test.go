package systemtest

import (
	"net"
	"sync"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// fakeServer acts as both router and shard. It accepts every login and serves every room. answer returns the events
// for any other command, or nil for no response.
func fakeServer(t testing.TB, answer func(addr string, command comms.Command) []comms.Event) (addr string) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr = ln.Addr().String()
	serve := func(conn *comms.Conn) {
		// Routers greet first, and a login with a key or the cluster secret waits for that.
		if conn.WriteEvent(comms.LoginSuccessful{Session: "s", User: "guest-a1b2c"}) != nil {
			return
		}
		for {
			command, err := conn.ReadCommand()
			if err != nil {
				return
			}
			var events []comms.Event
			switch command := command.(type) {
			case comms.Hello:
				events = []comms.Event{comms.Welcome{Version: comms.Version, User: command.User, Name: "fake", Boot: "b", Ticket: "t", Expires: time.Now().Add(time.Hour).UnixMilli()}}
			case comms.Locate:
				events = []comms.Event{comms.Located{Room: command.Room, Shard: "fake", Addr: addr}}
			default:
				events = answer(addr, command)
			}
			if conn.WriteEvent(events...) != nil {
				return
			}
		}
	}
	var mu sync.Mutex
	var conns []*comms.Conn
	var serving sync.WaitGroup
	serving.Go(func() {
		for {
			nc, err := ln.Accept()
			if err != nil {
				return
			}
			conn := comms.NewServerConn(nc, time.Minute)
			mu.Lock()
			conns = append(conns, conn)
			mu.Unlock()
			serving.Go(func() { serve(conn) })
		}
	})
	t.Cleanup(func() {
		ln.Close()
		mu.Lock()
		for _, conn := range conns {
			conn.Close()
		}
		mu.Unlock()
		serving.Wait()
	})
	return addr
}

// onlyShard returns the status of a cluster with one shard at addr.
func onlyShard(addr string) []comms.Event {
	return []comms.Event{comms.StatusReport{Members: []comms.MemberStatus{{Name: "s1", Role: "shard", State: "active", Client: addr}}}}
}
