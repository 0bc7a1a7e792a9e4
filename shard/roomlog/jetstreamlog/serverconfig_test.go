package jetstreamlog

import (
	"bufio"
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testport"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// exerciseLog opens a log with o, and performs each shard operation that needs its own NATS permission.
func exerciseLog(t *testing.T, o Options) {
	t.Helper()
	o.Cluster, o.Partitions = "px", 9
	l := mustOpen(t, o)
	defer l.Close()
	ctx := t.Context()
	before := l.streamSeqs(t)
	if err := l.CheckWritable(ctx); err != nil {
		t.Error(err)
	}
	var err error
	retryIfStalled(attemptTimeout, func() {
		attempt, done := l.canceler.begin(ctx, l.partitions[3].stream) // avoids waiting for a response that was lost with the connection
		defer done()
		err = l.probeWritePermission(attempt, l.partitions[3].ownerSubject)
	})
	if err != nil {
		t.Errorf("probe write: %v", err)
	}
	if after := l.streamSeqs(t); before != after {
		t.Errorf("the check has written: %s, then %s", before, after)
	}
	try := func(what string, err error) {
		t.Helper()
		if err != nil {
			t.Errorf("%s: %v", what, err)
		}
	}
	try("register", l.Register(ctx, roomlog.Process{Name: "s1", Boot: "1"}))
	_, err = l.Beat(ctx, "1", nil)
	try("beat", err)
	own, err := l.Owner(ctx, 3)
	try("owner", err)
	room := fmt.Sprintf("go%d", own.Epoch)
	own, err = l.Acquire(ctx, 3, own, roomlog.Owner{Name: "s1", Boot: "1"})
	try("acquire", err)
	posted := record(room, 1)
	try("append", l.Append(ctx, 3, own.Epoch, []roomlog.Record{{Room: room, Kind: roomlog.KindCreated}, posted}))
	try("delete", l.Append(ctx, 3, own.Epoch, []roomlog.Record{record(room, 2), posted.WithText("")}))
	try("erase", l.Erase(ctx, 3, own.Epoch))
	own, err = l.Acquire(ctx, 3, own, roomlog.Owner{Name: "s2", Boot: "2"}) // as after a crash
	try("take over", err)
	found, err := l.Read(ctx, 3, room, 1, 10, 1000)
	if try("read", err); len(found) != 2 || !found[0].IsDeleted() {
		t.Errorf("got %+v", found)
	}
	rooms, err := l.Rooms(ctx, 3, "", 10)
	if try("rooms", err); len(rooms) == 0 {
		t.Error("no rooms")
	}
	try("release", l.Release(ctx, 3, own.Epoch, roomlog.Release{}))
	try("strike", l.Deregister(ctx, "1"))
	try("set the version", l.SetVersion(ctx, roomlog.NewestVersion))
}

// streamSeqs returns the last sequences of the registry stream and of partition 0's stream.
func (l *Log) streamSeqs(t *testing.T) string {
	t.Helper()
	newest := func(stream string) uint64 {
		var info streamInfo
		var err error
		retryIfStalled(attemptTimeout, func() { info, err = l.fetchInfo(t.Context(), stream, "", 0) })
		if err != nil {
			t.Fatal(err)
		}
		return info.State.LastSeq
	}
	return fmt.Sprint(newest(registryStream(l.cluster)), newest(l.partitions[0].stream))
}

// A shard must detect missing permissions before it serves, even if only some subjects are denied. Open still
// succeeds, because an export only reads.
func TestCheckWritableDetectsMissingPublishPermission(t *testing.T) {
	t.Parallel()
	rights := func(publish string) string {
		return `authorization { users: [{user: all, password: p}, {user: px, password: p, permissions { publish: [` + publish + `, "$JS.API.>"], subscribe: "_INBOX.>" } }] }`
	}
	for publish, says := range map[string]string{`"x"`: `"px.0._owner"`, `"px.*.*"`: `"px.0.probe.topic"`, `"px.>"`: `"px-roll.probe"`, `"px.>", "px-roll.*"`: ""} {
		s := natstest.Start(t, natstest.Config{Conf: rights(publish)})
		l := mustOpen(t, Options{URL: strings.Replace(s.URL(), "//", "//px:p@", 1), Cluster: "px", Partitions: 9})
		var err error
		retryIfStalled(checkTimeout, func() { err = l.CheckWritable(t.Context()) })
		if (err != nil) != (says != "") || err != nil && (!strings.Contains(err.Error(), says) || !strings.Contains(err.Error(), "px help clustering")) {
			t.Errorf("may publish %s: %v; want %q", publish, err, says)
		}
		if says == "" {
			s.Kill()
			if err := l.CheckWritable(t.Context()); err != nil {
				t.Errorf("with the server down: %v", err)
			}
		}
	}
}

// minimalPermissions holds the permissions that resources/docs/clustering.md lists, for a cluster named px.
const minimalPermissions = `permissions {
	publish: ["px.>", "px-roll.>", "$JS.API.STREAM.INFO.*", "$JS.API.STREAM.CREATE.*", "$JS.API.STREAM.UPDATE.*",
	          "$JS.API.STREAM.PURGE.*", "$JS.API.STREAM.MSG.GET.*", "$JS.API.STREAM.MSG.DELETE.*", "$JS.API.DIRECT.GET.*"]
	subscribe: ["_INBOX_px.>"]
}`

func TestMinimalPermissionsWithInboxPrefix(t *testing.T) {
	s := natstest.Start(t, natstest.Config{Conf: `authorization { users: [{user: px, password: p, ` + minimalPermissions + `}] }`})
	at := strings.Replace(s.URL(), "//", "//px:p@", 1)
	exerciseLog(t, Options{URL: at, InboxPrefix: "_INBOX_px"})
	exerciseLog(t, Options{URL: at, InboxPrefix: "_INBOX_px."}) // with the dot, as in the permission
	began := time.Now()
	if _, err := openUnsynced(Options{URL: at, Cluster: "px", Partitions: 9}); err == nil || !strings.Contains(err.Error(), "--nats-inbox-prefix") || !strings.Contains(err.Error(), "_INBOX.") {
		t.Errorf("without the prefix: %v", err)
	}
	if _, err := openUnsynced(Options{URL: at, Cluster: "px", Partitions: 9, InboxPrefix: "_INBOX_px.*"}); err == nil || !strings.Contains(err.Error(), "wildcards") {
		t.Errorf("a prefix with a wildcard: %v", err)
	}
	if took := time.Since(began); took > openTimeout/2 {
		t.Errorf("that took %s", took)
	}
}

// openWithout opens a log as a user who has all of minimalPermissions except one.
func openWithout(t *testing.T, right string) retryLog {
	t.Helper()
	rights := strings.Replace(minimalPermissions, right+",", "", 1)
	s := natstest.Start(t, natstest.Config{Conf: `authorization { users: [{user: px, password: p, ` + rights + `}] }`})
	return mustOpen(t, Options{URL: strings.Replace(s.URL(), "//", "//px:p@", 1), Cluster: "px", Partitions: 1, InboxPrefix: "_INBOX_px"})
}

// A shard detects the missing permission before it serves. If it is revoked later, the shard keeps running: appends
// do not wait for the failing Erase.
func TestMissingDeletePermissionIsDetectedAndBlocksNoAppends(t *testing.T) {
	t.Parallel()
	var l retryLog
	for _, c := range []struct {
		right string
		needs bool
	}{{"STREAM.PURGE", false}, {"STREAM.MSG.DELETE", true}} {
		l = openWithout(t, `"$JS.API.`+c.right+`.*"`)
		var err error
		retryIfStalled(checkTimeout, func() { err = l.CheckWritable(t.Context()) })
		if (err != nil) != c.needs || c.needs && (!strings.Contains(err.Error(), c.right) || !strings.Contains(err.Error(), "px help clustering")) {
			t.Errorf("without %s: %v", c.right, err)
		}
	}
	if _, err := l.Acquire(t.Context(), 0, roomlog.Owner{}, roomlog.Owner{Boot: "b"}); err != nil {
		t.Fatal(err)
	}
	posted := record("go", 1)
	for _, records := range [][]roomlog.Record{{{Room: "go", Kind: roomlog.KindCreated}, posted}, {record("go", 2), posted.WithText("")}} {
		if err := l.Append(t.Context(), 0, 1, records); err != nil {
			t.Fatal(err)
		}
	}
	erased := make(chan error, 1)
	go func() {
		err := l.Log.Erase(t.Context(), 0, 1)
		for errors.Is(err, roomlog.ErrUnknown) { // one of its writes timed out
			err = l.Log.Erase(t.Context(), 0, 1)
		}
		erased <- err
	}()
	for seq := uint64(3); ; seq++ { // until Erase returns
		start := time.Now()
		if err := l.Append(t.Context(), 0, 1, []roomlog.Record{record("go", seq)}); err != nil || time.Since(start) > time.Minute {
			t.Fatalf("a concurrent append took %s, %v", time.Since(start), err)
		}
		select {
		case err := <-erased:
			if !errors.Is(err, roomlog.ErrRefused) {
				t.Errorf("Erase without permission: %v", err)
			}
			return
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// The permissions listed for the first release did not include stream updates, which an upgrade of the storage needs.
func TestSetVersionReportsMissingUpdatePermission(t *testing.T) {
	t.Parallel()
	l := openWithout(t, `"$JS.API.STREAM.UPDATE.*"`)
	var err error
	retryIfStalled(openTimeout, func() { err = l.SetVersion(t.Context(), roomlog.NewestVersion) })
	if err == nil || !strings.Contains(err.Error(), "STREAM.UPDATE") || !strings.Contains(err.Error(), "px help clustering") {
		t.Errorf("got %v", err)
	}
}

func TestAccountThatRequiresStreamSize(t *testing.T) {
	s := natstest.Start(t, natstest.Config{Conf: `accounts { A: { users: [{user: px, password: p}], jetstream { max_bytes_required: true, max_store: 600MB, store_max_stream_bytes: 100MB } } }`})
	o := Options{URL: strings.Replace(s.URL(), "//", "//px:p@", 1), Cluster: "px", Partitions: 9}
	for _, c := range []struct{ size, says string }{
		{"", "--nats-stream-size"}, {"much", "such as 500MB"}, {"200MB", "more than the NATS account allows"},
		{"90MB", "not enough space for stream px-records-"}, // must be last, because it creates some streams
	} {
		o.StreamSize = c.size
		if _, err := openUnsynced(o); err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("size %q: %v; want %q", c.size, err, c.says)
		}
	}
	mustOpen(t, Options{URL: o.URL, Cluster: "px", Partitions: 9, StreamSize: "20MB"}) // creates the missing streams
	o.StreamSize = ""                                                                  // not needed once the streams exist
	exerciseLog(t, o)
}

func TestParseSize(t *testing.T) {
	for text, want := range map[string]int64{"1": 1, "500MB": 500 << 20, "10g": 10 << 30, "1 TiB": 1 << 40, "3kb": 3 << 10, "7B": 7, "": 0, "-1": 0, "0": 0, "1.5GB": 0, "GB": 0, "9999999999TB": 0, "1MM": 0} {
		if got, err := ParseSize(text); got != want || (err == nil) != (want > 0) {
			t.Errorf("%q is %d, %v; want %d", text, got, err, want)
		}
	}
}

func TestTLSHandshakeFirst(t *testing.T) {
	t.Parallel()
	cert, key := selfSignedCert(t)
	s := natstest.Start(t, natstest.Config{Conf: fmt.Sprintf("tls { cert_file: %q, key_file: %q, handshake_first: true }", cert, key)})
	at := strings.Replace(s.URL(), "nats://", "tls://", 1)
	exerciseLog(t, Options{URL: at, CA: cert, TLSFirst: true})
	if _, err := openUnsynced(Options{URL: at, CA: cert, Cluster: "px", Partitions: 9}); err == nil || !strings.Contains(err.Error(), "--nats-tls-first") {
		t.Errorf("without the flag: %v", err)
	}
	greets := natstest.Start(t, natstest.Config{TLSCert: cert, TLSKey: key})
	if _, err := openUnsynced(Options{URL: greets.URL(), CA: cert, Cluster: "px", Partitions: 9, TLSFirst: true}); err == nil || !strings.Contains(err.Error(), "omit --nats-tls-first") {
		t.Errorf("a server that greets first: %v", err)
	}
}

// px may connect to leaf nodes of the servers that store the streams.
func TestJetStreamDomain(t *testing.T) {
	t.Parallel()
	port := testport.Reserve(t)
	hub := natstest.Start(t, natstest.Config{Name: "hub", Conf: fmt.Sprintf(`jetstream { domain: hub }
leafnodes { host: 127.0.0.1, port: %d }`, port)})
	exerciseLog(t, Options{URL: hub.URL(), Domain: "hub"})
	leaf := natstest.Start(t, natstest.Config{Name: "leaf", Conf: fmt.Sprintf(`jetstream { domain: leaf }
leafnodes { remotes: [{url: "nats://127.0.0.1:%d"}] }`, port)})
	l, err := openUnsynced(Options{URL: leaf.URL(), Cluster: "px", Partitions: 9, Domain: "hub", Existing: true})
	for deadline := time.Now().Add(time.Minute); err != nil && time.Now().Before(deadline); { // until the leaf has connected to the hub
		l, err = openUnsynced(Options{URL: leaf.URL(), Cluster: "px", Partitions: 9, Domain: "hub", Existing: true})
	}
	if err != nil {
		t.Fatal(err)
	}
	l.Close()
	exerciseLog(t, Options{URL: leaf.URL(), Domain: "hub"})
	if _, err := openUnsynced(Options{URL: hub.URL(), Cluster: "px", Partitions: 9, Domain: "a.b"}); err == nil || !strings.Contains(err.Error(), "--nats-domain") {
		t.Errorf("invalid domain: %v", err)
	}
}

func TestWebSocketBehindReverseProxy(t *testing.T) {
	port := testport.Reserve(t)
	natstest.Start(t, natstest.Config{Conf: fmt.Sprintf("websocket { host: 127.0.0.1, port: %d, no_tls: true }", port)})
	to := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: fmt.Sprintf("127.0.0.1:%d", port)})
	mux := http.NewServeMux()
	mux.Handle("/chat/nats", http.StripPrefix("/chat/nats", to))
	proxy := httptest.NewTLSServer(mux)
	defer proxy.Close()
	ca := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: proxy.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	exerciseLog(t, Options{URL: strings.Replace(proxy.URL, "https://", "wss://", 1) + "/chat/nats", CA: ca})
}

// startFakeServer starts a fake NATS server that announces version and the addresses of other servers, and responds
// only to pings.
func startFakeServer(t *testing.T, version string, others ...string) (address string) {
	return startFakeTLSServer(t, nil, version, others...)
}

// startFakeTLSServer is like startFakeServer, but switches to TLS after its greeting, unless secure is nil.
func startFakeTLSServer(t *testing.T, secure *tls.Config, version string, others ...string) (address string) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	go func() {
		for {
			c, err := ln.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				info, _ := json.Marshal(map[string]any{"server_id": "x", "version": version, "headers": true, "max_payload": 1 << 20, "tls_required": secure != nil, "connect_urls": others})
				fmt.Fprintf(c, "INFO %s\r\n", info)
				if secure != nil {
					c = tls.Server(c, secure)
				}
				for lines := bufio.NewScanner(c); lines.Scan(); {
					if lines.Text() == "PING" {
						fmt.Fprintf(c, "PONG\r\nINFO %s\r\n", info) // With TLS, a client trusts only the addresses in this copy.
					}
				}
			}()
		}
	}()
	return ln.Addr().String()
}

// Any server of the cluster may eventually lead a stream.
func TestOldServerAnywhereInClusterIsRejected(t *testing.T) {
	old := startFakeServer(t, "2.12.0")
	fine := natstest.Start(t, natstest.Config{})
	open := func(o Options) (err error) {
		retryIfStalled(versionCheckTimeout, func() {
			var l *Log
			if l, err = openUnsynced(o); err == nil {
				l.Close()
			}
		})
		return err
	}
	for what, at := range map[string]string{
		"the one connected to": "nats://" + old, "another of the list": fine.URL() + "," + old, "one that the server tells of": "nats://" + startFakeServer(t, "2.15.2", old),
	} {
		err := open(Options{URL: at, Cluster: "px", Partitions: 9, Replicas: 1})
		if err == nil || !strings.Contains(err.Error(), "2.12.0") || !strings.Contains(err.Error(), "2.12.1 or newer") || !strings.Contains(err.Error(), old) {
			t.Errorf("%s: %v", what, err)
		}
	}
	cert, key := selfSignedCert(t, "localhost")
	pair, err := tls.LoadX509KeyPair(cert, key)
	if err != nil {
		t.Fatal(err)
	}
	secure := &tls.Config{Certificates: []tls.Certificate{pair}}
	_, port, _ := net.SplitHostPort(startFakeTLSServer(t, secure, "2.15.2", startFakeTLSServer(t, secure, "2.12.0")))
	if err := open(Options{URL: "tls://localhost:" + port, CA: cert, Cluster: "px", Partitions: 9}); err == nil || !strings.Contains(err.Error(), "2.12.0") {
		t.Errorf("server with a hostname certificate, announced by IP address: %v", err)
	}
	gone := startFakeServer(t, "2.15.2")
	exerciseLog(t, Options{URL: fine.URL() + "," + gone, Replicas: 1})
}
