package chatimport

import (
	"context"
	"crypto/tls"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"

	"positivity-exchange/cmd/internal/ops/chatimport/source"
	"positivity-exchange/cmd/internal/ops/chatimport/source/sourcetest"
	"positivity-exchange/shard/roomlog"
)

// mockSlack serves files. All connections go to it, whatever host they are for.
type mockSlack struct {
	mu       sync.Mutex
	requests map[string]int // by host and path
}

func (m *mockSlack) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m.mu.Lock()
	m.requests[r.Host+r.URL.Path]++
	isFirst := m.requests[r.Host+r.URL.Path] == 1
	m.mu.Unlock()
	w.Header().Set("Retry-After", "0")
	switch name := r.URL.Path[1:]; {
	case name == "signin":
		fmt.Fprint(w, "<html>Sign in</html>")
	case name == "busy" && isFirst:
		w.WriteHeader(http.StatusTooManyRequests)
	case name == "foreign":
		http.Redirect(w, r, "https://files.example/good?"+r.URL.RawQuery, http.StatusFound)
	case name == "moved":
		http.Redirect(w, r, "/good?"+r.URL.RawQuery, http.StatusFound)
	case name == "revoked":
		w.WriteHeader(http.StatusForbidden)
	case name == "understated", name == "large":
		fmt.Fprint(w, strings.Repeat("x", 11<<20))
	case name == "down":
		w.WriteHeader(http.StatusBadGateway)
	default:
		fmt.Fprint(w, "12345")
	}
}

// downloadJob returns the import of one message that has a file for each URL.
func downloadJob(t *testing.T, mock *mockSlack, cacheDir string, urls ...string) job {
	server := httptest.NewTLSServer(mock)
	t.Cleanup(server.Close)
	cache, err := os.OpenRoot(cacheDir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cache.Close() })
	transport := &http.Transport{
		TLSClientConfig: &tls.Config{ServerName: "example.com", RootCAs: server.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs},
		DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, server.Listener.Addr().String())
		},
	}
	var files []string
	for n, url := range urls {
		name, size := url, 5
		if !strings.Contains(url, "://") {
			url = "https://files.slack.com/" + name
		}
		if name == "large" {
			size = 11 << 20
		}
		files = append(files, fmt.Sprintf(`{"id": "F%d", "name": %q, "size": %d, "url_private_download": "%s?t=xoxe-1-2"}`, n, name, size, url))
	}
	export := sourcetest.Export{
		"users.json": "[]", "channels.json": `[{"id": "C1", "name": "a"}]`,
		"a/1.json": `[{"user": "U1", "ts": "1600000000.000000", "files": [` + strings.Join(files, ",") + `]}]`,
	}
	return job{format: source.Slack, path: export.Zip(t), plan: keepPublic, opts: Options{Downloads: NewDownloader(cache, transport)}}
}

func TestStorageVersion6ImportsLargeFiles(t *testing.T) {
	log := newLog(t)
	if err := log.SetVersion(t.Context(), roomlog.Version6); err != nil {
		t.Fatal(err)
	}
	downloadJob(t, &mockSlack{requests: map[string]int{}}, t.TempDir(), "large").mustRun(t, log)
	expect(t, dump(t, log), "[file] large (11.0 MB)")
}

func TestDownloads(t *testing.T) {
	mock, cache, log := &mockSlack{requests: map[string]int{}}, t.TempDir(), newLog(t)
	urls := []string{"good", "busy", "moved", "signin", "foreign", "revoked", "large", "understated", "https://files.example/a", "http://files.slack.com/b"}
	s := downloadJob(t, mock, cache, urls...).mustRun(t, log)
	omitted := map[string]int{string(fileWrongSize): 1, string(fileForeign): 3, string(fileUnobtainable): 1, string(fileTooLarge): 2}
	if s.Files != 3 || !maps.Equal(s.Omitted, omitted) {
		t.Errorf("got %q", s.Lines())
	}
	requests := map[string]int{}
	for name, n := range map[string]int{"good": 2, "busy": 2, "moved": 1, "signin": 1, "foreign": 1, "revoked": 1, "understated": 1} {
		requests["files.slack.com/"+name] = n
	}
	if !maps.Equal(mock.requests, requests) {
		t.Errorf("got the requests %v, want %v", mock.requests, requests)
	}
	stored := dump(t, log)
	expect(t, stored, "[file] busy (5 B)", "[file not imported] signin")
	if strings.Contains(stored, "xoxe") {
		t.Errorf("the token was stored:\n%s", stored)
	}
	clear(mock.requests)
	if s := downloadJob(t, mock, cache, urls[:3]...).mustRun(t, newLog(t)); s.Files != 3 || len(mock.requests) > 0 {
		t.Errorf("with a full cache: got %q and the requests %v", s.Lines(), mock.requests)
	}
}

func TestFailingDownloadStopsTheImportBeforeAnyWrite(t *testing.T) {
	log := newLog(t)
	log.appendsLeft = 0
	_, err := downloadJob(t, &mockSlack{requests: map[string]int{}}, t.TempDir(), "down").run(t, log)
	if err == nil || !strings.Contains(err.Error(), "HTTP status 502; run the command again") {
		t.Errorf("got %v", err)
	}
}

func TestDownloadErrorsHideTheToken(t *testing.T) {
	for _, text := range []string{
		`Get "https://files.slack.com/a?t=xoxe-1": EOF`,
		`failed to parse Location header "https://%zz/?t=secret": invalid URL escape`,
	} {
		if got := urlInError.ReplaceAllString(text, "URL"); strings.Contains(got, "t=") {
			t.Errorf("got %q", got)
		}
	}
}
