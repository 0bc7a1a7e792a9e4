package jetstreamlog

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

func TestServerURLs(t *testing.T) {
	for text, want := range map[string]string{
		"nats://a":                          "nats://a",
		"nats://a,b:4223, c":                "nats://a nats://b:4223 nats://c",
		"tls://ada:secret@a,b":              "tls://ada:secret@a tls://ada:secret@b",
		"nats://ada:x@a,nats://bob:y@b":     "nats://ada:x@a nats://bob:y@b",
		"http://a":                          "",
		"nats://":                           "",
		"nats://a/b":                        "",
		"/var/lib/px":                       "",
		"nats://a,,b":                       "",
		"tls://a/b":                         "",
		"nats://a,wss://b/c":                "nats://a wss://b/c",
		"wss://a:443/nats":                  "wss://a:443/nats",
		"wss://u:p@a/nats/,b,wss://c":       "wss://u:p@a/nats/ wss://u:p@b/nats/ wss://u:p@c",
		"ws://a/x?key=1":                    "ws://a/x?key=1",
		"wss://chat.example.org:443,b:4443": "wss://chat.example.org:443 wss://b:4443",
	} {
		got, err := serverURLs(text)
		if strings.Join(got, " ") != want || (want == "") != (err != nil) {
			t.Errorf("%q: %q, %v; want %q", text, got, err, want)
		}
	}
}

func TestRedactedHidesCredentials(t *testing.T) {
	for list, want := range map[string]string{
		"nats://a,b:4223":       "nats://a,nats://b:4223",
		"nats://px:hunter2@a,b": "nats://px:xxxxx@a,nats://px:xxxxx@b",
		"nats://hunter2@a":      "nats://xxxxx@a", // a token
		"nats://px:hunter2@a/b": "the NATS servers",
		"wss://a/b?key=hunter2": "wss://a/b",
	} {
		if got := Redacted(list); got != want {
			t.Errorf("%s is shown as %s, want %s", list, got, want)
		}
	}
}

func TestCheckVersionRejectsOldServers(t *testing.T) {
	for version, ok := range map[string]bool{
		"2.11.9": false, "2.12.0": false, "2.12.0-RC.3": false, "v2.12.0": false, "2.12.0+build5": false, "1.4.1": false, "2.9.0-beta.1": false,
		"2.12.1": true, "2.12.1-RC.1": true, "2.12.10": true, "2.13.0-dev": true, "2.15.2": true, "3.0.0": true, "": true, "hidden": true,
	} {
		if err := checkServerVersion("a server", version); (err == nil) != ok {
			t.Errorf("%s: %v", version, err)
		}
	}
}

func TestDetectsServerVersionsWithEraseCrash(t *testing.T) {
	for version, old := range map[string]bool{"2.12.15": true, "2.14.6": true, "2.14.7": false, "2.15.2": false, "hidden": false} {
		if got := isOlder(version, 2, 14, 7); got != old {
			t.Errorf("%s: %t", version, got)
		}
	}
}

// TestOpenReportsStreamConfigMismatch changes the stream settings that px relies on, one at a time.
func TestOpenReportsStreamConfigMismatch(t *testing.T) {
	url := natstest.Start(t, natstest.Config{}).URL()
	opts := Options{URL: url, Cluster: "px", Partitions: 3}
	l := mustOpen(t, opts)
	if again := mustOpen(t, opts); again.Identity() != l.Identity() || len(l.Identity()) != 24 {
		t.Fatalf("opened again: identity %q, first %q", again.Identity(), l.Identity())
	}
	s, err := l.js.Stream(t.Context(), "px-records-1")
	if err != nil {
		t.Fatal(err)
	}
	good := s.CachedInfo().Config
	for want, change := range map[string]func(*jetstream.StreamConfig){
		"max messages is 5, but must be 0":                         func(c *jetstream.StreamConfig) { c.MaxMsgs = 5 },
		"max age is 1h0m0s, but must be 0s":                        func(c *jetstream.StreamConfig) { c.MaxAge = time.Hour },
		"discard is DiscardOld, but must be DiscardNew":            func(c *jetstream.StreamConfig) { c.Discard = jetstream.DiscardOld },
		"subjects is [px.1.> px.7.>], but must be [px.1.>]":        func(c *jetstream.StreamConfig) { c.Subjects = append(c.Subjects, "px.7.>") },
		"allow atomic publish is false, but must be true":          func(c *jetstream.StreamConfig) { c.AllowAtomicPublish = false },
		"px-schema is 9, but must be 4 (run a newer px)":           func(c *jetstream.StreamConfig) { c.Metadata[metaSchema] = "9" },
		"px-identity is another, but must be " + l.Identity() + "": func(c *jetstream.StreamConfig) { c.Metadata[metaIdentity] = "another" },
	} {
		bad := good
		bad.Subjects = slices.Clone(good.Subjects)
		bad.Metadata = map[string]string{}
		for k, v := range good.Metadata {
			bad.Metadata[k] = v
		}
		change(&bad)
		if _, err := l.js.UpdateStream(t.Context(), bad); err != nil {
			t.Fatal(want, err)
		}
		if _, err := openUnsynced(opts); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "px-records-1") {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if _, err := l.js.UpdateStream(t.Context(), good); err != nil {
		t.Fatal(err)
	}
	opts.Partitions = 4
	if _, err := openUnsynced(opts); err == nil || !strings.Contains(err.Error(), "px-partitions is 3, but must be 4") {
		t.Errorf("other constants: %v", err)
	}
	opts.Replicas = 3
	if _, err := openUnsynced(opts); err == nil || !strings.Contains(err.Error(), "replicas is 1, but must be 3") {
		t.Errorf("other replicas: %v", err)
	}
	opts.Cluster = "other"
	if _, err := openUnsynced(opts); err == nil || !strings.Contains(err.Error(), "with 3 replicas") {
		t.Errorf("three replicas of one server: %v", err)
	}
	opts.Cluster = "a.b"
	if _, err := openUnsynced(opts); err == nil || !strings.Contains(err.Error(), "cluster name") {
		t.Errorf("invalid cluster name: %v", err)
	}
}

func TestConcurrentOpensShareIdentity(t *testing.T) {
	url := natstest.Start(t, natstest.Config{}).URL()
	ids := make([]string, 5)
	var wg sync.WaitGroup
	for i := range ids {
		wg.Go(func() {
			l, err := openUnsynced(Options{URL: url, Cluster: "px", Partitions: 20})
			if err != nil {
				t.Error(err)
				return
			}
			ids[i] = l.Identity()
			l.Close()
		})
	}
	wg.Wait()
	if slices.Sort(ids); len(slices.Compact(ids)) != 1 {
		t.Errorf("identities %q", ids)
	}
}

func TestExistingOptionCreatesNoStreams(t *testing.T) {
	url := natstest.Start(t, natstest.Config{}).URL()
	l := mustOpen(t, Options{URL: url, Cluster: "px", Partitions: 3})
	if l, err := openUnsynced(Options{URL: url, Cluster: "pz", Partitions: 3, Existing: true}); err == nil || !strings.Contains(err.Error(), `no storage found for cluster "pz"`) {
		t.Errorf("a cluster that is not there: %v, %v", l, err)
	}
	for name := range l.js.StreamNames(t.Context()).Name() {
		if strings.HasPrefix(name, "pz") {
			t.Errorf("it made the stream %s", name)
		}
	}
	mustOpen(t, Options{URL: url + "," + url + "," + url, Cluster: "px", Partitions: 3, Existing: true}) // three URLs, but the log has 1 replica
}

func TestNewStreamsRequireVerifiedSyncing(t *testing.T) {
	slow := natstest.Start(t, natstest.Config{})
	always := natstest.Start(t, natstest.Config{SyncAlways: true})
	open := func(url string, monitor ...string) (err error) {
		cluster := fmt.Sprint("px", clusterCount.Add(1)) // Only new streams require the check.
		retryIfStalled(monitorTimeout, func() {
			var l *Log
			if l, err = Open(Options{URL: url, Cluster: cluster, Partitions: 1, Monitor: monitor}); err == nil {
				l.Close()
			}
		})
		return err
	}
	if err := open(always.URL()); err == nil || !strings.Contains(err.Error(), "--nats-monitor") {
		t.Errorf("without a monitoring URL: %v", err)
	}
	if err := open(always.URL(), always.MonitorURL()); err != nil {
		t.Error(err)
	}
	if err := open(always.URL(), always.MonitorURL(), slow.MonitorURL()); err == nil || !strings.Contains(err.Error(), "sync_interval: always") {
		t.Errorf("with a server that does not sync: %v", err)
	}
	other, lost := natstest.Start(t, natstest.Config{SyncAlways: true}), natstest.Start(t, natstest.Config{SyncAlways: true})
	lost.Kill()
	if err := open(always.URL(), always.MonitorURL(), lost.MonitorURL(), other.MonitorURL()); err != nil {
		t.Errorf("one of three is lost: %v", err)
	}
	if err := open(always.URL(), always.MonitorURL(), lost.MonitorURL()); err == nil {
		t.Error("Open succeeded although only one of two servers could be checked")
	}
}

func TestExistingStreamsOpenWithAFaultUntilSyncingIsVerified(t *testing.T) {
	t.Parallel()
	server := natstest.Start(t, natstest.Config{})
	opts := Options{URL: server.URL(), Cluster: "px", Partitions: 1, Sync: roomlog.SyncNormal}
	if risks := mustOpen(t, opts).Inspect(t.Context()).Risks; len(risks) > 0 {
		t.Errorf("with --sync normal: %v", risks)
	}
	opts.Sync = roomlog.SyncFull
	if risks := mustOpen(t, opts).Inspect(t.Context()).Risks; len(risks) != 1 || !strings.Contains(risks[0].What, "--nats-monitor") {
		t.Errorf("without a monitoring URL: %v", risks)
	}
	opts.Monitor = []string{server.MonitorURL()}
	l := mustOpen(t, opts)
	if err := l.syncing.failure(); err == nil {
		t.Error("a server that does not sync has passed the check")
	}
	server.Stop()
	server.Config.SyncAlways = true
	server.Start(t)
	testwait.Until(t, "the end of the fault", func() bool {
		h := l.Inspect(t.Context())
		return !h.Stuck && len(h.Risks) == 0
	})
	server.Stop()
	server.Config.SyncAlways = false
	server.Start(t)
	l.syncing.began.Store(0)
	testwait.Until(t, "a fault after the reconnection", func() bool { return len(l.Inspect(t.Context()).Risks) == 1 })
}

// A server whose monitoring URL is not given might not sync.
func TestSyncFullRequiresAllMonitorURLs(t *testing.T) {
	told := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"server_name": "n1", "jetstream": {"config": {"sync_always": true}, "meta": {"cluster_size": 3}}}`)
	}))
	defer told.Close()
	for named, fits := range map[int]bool{1: false, 2: false, 3: true} {
		err := checkServersSyncAlways(t.Context(), Options{Sync: roomlog.SyncFull, Monitor: slices.Repeat([]string{told.URL}, named)})
		if (err == nil) != fits {
			t.Errorf("%d of 3 are named: %v", named, err)
		}
	}
}

// selfSignedCert writes a self-signed certificate for names, or for 127.0.0.1 if there are none, and returns the file
// paths.
func selfSignedCert(t *testing.T, names ...string) (cert, key string) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "test"}, NotAfter: time.Now().Add(time.Hour),
		DNSNames: names, IsCA: true, BasicConstraintsValid: true,
	}
	if len(names) == 0 {
		template.IPAddresses = []net.IP{net.IPv4(127, 0, 0, 1)}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		t.Fatal(err)
	}
	keyDER, err := x509.MarshalECPrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	cert, key = filepath.Join(t.TempDir(), "cert.pem"), filepath.Join(t.TempDir(), "key.pem")
	for path, block := range map[string]*pem.Block{cert: {Type: "CERTIFICATE", Bytes: der}, key: {Type: "EC PRIVATE KEY", Bytes: keyDER}} {
		if err := os.WriteFile(path, pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return cert, key
}

func TestPasswordAndTLS(t *testing.T) {
	cert, key := selfSignedCert(t)
	s := natstest.Start(t, natstest.Config{User: "ada", Password: "lovelace", TLSCert: cert, TLSKey: key})
	address := strings.TrimPrefix(s.URL(), "nats://")
	l := mustOpen(t, Options{URL: "tls://ada:lovelace@" + address, CA: cert, Cluster: "px", Partitions: 1})
	if _, err := l.Acquire(t.Context(), 0, roomlog.Owner{}, roomlog.Owner{Boot: "b"}); err != nil {
		t.Error(err)
	}
	for what, o := range map[string]Options{
		"wrong password":    {URL: "tls://ada:wrong@" + address, CA: cert},
		"unknown authority": {URL: "tls://ada:lovelace@" + address},
	} {
		o.Cluster, o.Partitions = "px", 1
		if _, err := openUnsynced(o); err == nil || strings.Contains(err.Error(), "wrong@") || strings.Contains(err.Error(), "lovelace") {
			t.Errorf("%s: %v", what, err)
		}
	}
}
