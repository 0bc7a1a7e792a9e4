package botapi

import (
	"net/http/httptest"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func TestRateLimitTellsWhenToRetry(t *testing.T) {
	w := httptest.NewRecorder()
	writeError(w, &client.RefusedError{Code: comms.CodeTooMany, Retry: 1500 * time.Millisecond})
	for _, header := range []string{"Retry-After", "X-Ratelimit-Reset"} {
		if got := w.Header().Get(header); got != "2" {
			t.Errorf("%s: got %q, want 2", header, got)
		}
	}
}
