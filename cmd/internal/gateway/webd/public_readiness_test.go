package webd

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

func TestPublicReadinessIsBareAndShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var failure error
		checks := 0
		f := &forwarder{ready: &publicReadiness{check: func(context.Context) error {
			checks++
			return failure
		}}}
		expect := func(status int, body string) {
			t.Helper()
			w := httptest.NewRecorder()
			f.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/readyz", nil))
			if w.Code != status || w.Body.String() != body {
				t.Errorf("got %d %q, want %d %q", w.Code, w.Body, status, body)
			}
		}
		expect(http.StatusOK, "ready\n")
		failure = errors.New("the router at 10.0.0.7 is down")
		expect(http.StatusOK, "ready\n")
		time.Sleep(readinessLifetime)
		expect(http.StatusServiceUnavailable, "not ready\n")
		if checks != 2 {
			t.Errorf("three requests have caused %d checks", checks)
		}
	})
}
