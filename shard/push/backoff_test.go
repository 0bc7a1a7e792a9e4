package push

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func TestRetryAfterSetsThePause(t *testing.T) {
	now := time.Unix(1_800_000_000, 0).UTC()
	for header, want := range map[string]time.Duration{
		"": minBackoff, "soon": minBackoff, "-5": minBackoff, "0": minBackoff, "1.5": minBackoff,
		"7": 7 * time.Second, "7200": 2 * time.Hour, "99999999999999999999": maxRetryAfter,
		now.Add(90 * time.Second).Format(http.TimeFormat): 90 * time.Second,
		now.Add(-time.Hour).Format(http.TimeFormat):       minBackoff,
	} {
		if got := new(backoff).pause("s", http.StatusTooManyRequests, header, now).Sub(now); got != want {
			t.Errorf("Retry-After %q: got %v, want %v", header, got, want)
		}
	}
}

func TestBackoffGrowsAndSendsOneProbe(t *testing.T) {
	var b backoff
	now := time.Unix(1_800_000_000, 0)
	for _, minutes := range []time.Duration{1, 1, 2, 4, 8, 16, 32, 60, 60} {
		until := b.pause("s", http.StatusTooManyRequests, "", now)
		b.endProbe("s")
		if wait, _ := b.admit("s", until.Add(-time.Second)); until.Sub(now) != minutes*time.Minute || !wait.Equal(until) {
			t.Fatalf("paused for %v until %v, want %d minutes", until.Sub(now), wait, minutes)
		}
		now = until
		if wait, probe := b.admit("s", now); !wait.IsZero() || !probe {
			t.Fatalf("no probe after the pause: %v", wait)
		}
		if wait, _ := b.admit("s", now); wait.IsZero() {
			t.Fatal("a second request is admitted during the probe")
		}
	}
	b.endProbe("s")
	if wait, probe := b.admit("s", now); !wait.IsZero() || probe {
		t.Errorf("still limited after a successful probe: %v, %t", wait, probe)
	}
}

// mockPoster returns a Poster that may post to a mock server, and the server's host.
func mockPoster(t *testing.T, tokens string, handler http.HandlerFunc) (Poster, string) {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	host := strings.TrimPrefix(server.URL, "http://")
	hosts, _ := ParseHosts([]string{host})
	var err error
	if hosts.Tokens, err = ParseTokens(strings.ReplaceAll(tokens, "HOST", host)); err != nil {
		t.Fatal(err)
	}
	return NewPoster(hosts), host
}

func TestRateLimitPausesOnlyItsSender(t *testing.T) {
	var requests atomic.Int32
	poster, host := mockPoster(t, "", func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1); r.Header.Get("Authorization") == "" {
			w.Header().Set("Retry-After", "7200")
			w.WriteHeader(http.StatusTooManyRequests)
		}
	})
	for _, topic := range []string{"/ada", "/ada", "/bob"} {
		err := poster.Post(t.Context(), "http://"+host+topic, "hi")
		if failure, is := errors.AsType[*Failure](err); !is || time.Until(failure.RetryAt) < time.Hour {
			t.Errorf("%s: got %v, want a retry in two hours", topic, err)
		}
	}
	if err := poster.Post(t.Context(), "http://:tk_own@"+host+"/eve", "hi"); err != nil || requests.Load() != 2 {
		t.Errorf("with a token: %v; the server got %d requests, want 2", err, requests.Load())
	}
	if faults := poster.Faults(time.Now().Add(90 * time.Minute)); len(faults) != 1 || !strings.Contains(faults[0].What, "429") {
		t.Errorf("faults during the pause: %v", faults)
	}
	if faults := poster.Faults(time.Now().Add(3 * time.Hour)); len(faults) != 0 {
		t.Errorf("faults after the pause: %v", faults)
	}
}

func TestFaultEndsWithItsCause(t *testing.T) {
	poster, host := mockPoster(t, "", func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(map[string]int{"/down": 500, "/private": 403, "/ok": 200}[r.URL.Path])
	})
	for _, step := range []struct {
		topic  string
		faults int
	}{{"/down", 1}, {"/private", 2}, {"/ok", 1}} {
		err := poster.Post(t.Context(), "http://"+host+step.topic, "hi")
		if faults := poster.Faults(time.Now()); len(faults) != step.faults {
			t.Errorf("after %s (%v): got %v, want %d faults", step.topic, err, faults, step.faults)
		}
	}
}

func TestWhichCredentialsAreSent(t *testing.T) {
	for _, c := range []struct{ tokens, userinfo, want string }{
		{"", "", ""},
		{"# ours\r\n\r\nhttp://HOST/ tk_op\r\n", "", "Bearer tk_op"},
		{"https://HOST tk_op", "", ""}, // never in clear text
		{"http://HOST tk_op", ":tk_own@", "Basic OnRrX293bg=="},
		{"", "tk_own@", "Basic OnRrX293bg=="},
		{"", "ada:pw@", "Basic YWRhOnB3"},
	} {
		got := make(chan string, 1)
		poster, host := mockPoster(t, c.tokens, func(_ http.ResponseWriter, r *http.Request) { got <- r.Header.Get("Authorization") })
		if err := poster.Post(t.Context(), "http://"+c.userinfo+host+"/topic", "hi"); err != nil {
			t.Fatal(err)
		}
		if got := <-got; got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

// FuzzTokenFile checks that a token file is either used for allowed hosts only, or rejected without being quoted.
func FuzzTokenFile(f *testing.F) {
	for _, seed := range []string{"https://ntfy.sh tk_secret", "tk_secret", "ntfy.sh tk_secret", "tk_secret https://ntfy.sh", "https://other.example tk_secret", "https://tk_secret@ntfy.sh x", "https://ntfy.sh tk_secreté"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		tokens, err := ParseTokens(text)
		if err != nil && strings.Contains(err.Error(), "secret") {
			t.Errorf("the error quotes the file: %v", err)
		}
		for origin := range tokens {
			if !strings.HasPrefix(origin, "https://") && !strings.HasPrefix(origin, "http://") {
				t.Errorf("a token is set for %s", origin)
			}
		}
	})
}
