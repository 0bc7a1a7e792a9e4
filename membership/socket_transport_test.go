package membership

import (
	"bytes"
	"log/slog"
	"net"
	"runtime"
	"strconv"
	"testing"
)

func TestSocketsReuseTheirBufferOnEveryKindOfAddress(t *testing.T) {
	for _, test := range []struct{ bind, to string }{
		{"127.0.0.1", "127.0.0.1"}, {"0.0.0.0", "127.0.0.1"}, {"::1", "::1"}, {"::", "::1"}, {"::", "127.0.0.1"},
	} {
		t.Run(test.bind+" from "+test.to, func(t *testing.T) {
			probe, err := net.ListenPacket("udp", net.JoinHostPort(test.to, "0"))
			if err != nil {
				t.Skip("this host lacks the address: ", err)
			}
			probe.Close()
			sockets, err := listenForGossip(net.ParseIP(test.bind), 0, slog.New(slog.DiscardHandler))
			if err != nil {
				t.Fatal(err)
			}
			defer sockets.Shutdown() //nolint:errcheck // never fails
			addr := net.JoinHostPort(test.to, strconv.Itoa(sockets.addr().Port))

			const packets = 200
			var received [packets][]byte
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			for i := range received {
				if _, err := sockets.WriteTo([]byte{byte(i)}, addr); err != nil {
					t.Fatal(err)
				}
				received[i] = (<-sockets.PacketCh()).Buf
			}
			runtime.ReadMemStats(&after)
			if each := (after.TotalAlloc - before.TotalAlloc) / packets; each > maxPacketSize/8 {
				t.Errorf("a packet allocates %d bytes", each)
			}
			for i, got := range received {
				if want := []byte{byte(i)}; !bytes.Equal(got, want) {
					t.Fatalf("after later packets, packet %d is %v, want %v", i, got, want)
				}
			}

			conn, err := sockets.DialContext(t.Context(), addr)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			(<-sockets.StreamCh()).Close()
		})
	}
}

func TestAdvertisedAddress(t *testing.T) {
	for _, test := range []struct{ bind, advertised, want string }{
		{"127.0.0.1", "", "127.0.0.1"}, {"0.0.0.0", "192.0.2.7", "192.0.2.7"}, {"0.0.0.0", "2001:db8::7", "2001:db8::7"},
	} {
		sockets, err := listenForGossip(net.ParseIP(bindHost(test.bind)), 0, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		ip, port, err := sockets.FinalAdvertiseAddr(test.advertised, 0)
		if err != nil || ip.String() != bindHost(test.want) || port != sockets.addr().Port {
			t.Errorf("%+v: got %s, port %d, %v", test, ip, port, err)
		}
		sockets.Shutdown() //nolint:errcheck // never fails
	}
}
