package push

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestRefusalIsRetriedIfTemporaryAndExplained(t *testing.T) {
	for status, wantRetry := range map[int]bool{429: true, 406: true, 503: true, 400: false, 500: false} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			http.Error(w, "overloaded at "+r.URL.Path, status)
		}))
		defer server.Close()
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, server.URL+"/hidden", nil)
		if err != nil {
			t.Fatal(err)
		}
		got, err := new(backoff).do(server.Client(), "sender", request)
		if err != nil || got.retryAt.IsZero() == wantRetry {
			t.Errorf("HTTP %d: got %+v, %v, want a retry: %t", status, got, err, wantRetry)
		}
		if reason := fmt.Sprint(got.reason); !strings.Contains(reason, "overloaded") || strings.Contains(reason, "hidden") {
			t.Errorf("HTTP %d: got the reason %s, want the explanation without the topic", status, reason)
		}
	}
}
