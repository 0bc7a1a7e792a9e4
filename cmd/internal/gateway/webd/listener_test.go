package webd

import (
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
)

func TestOnlyFileTransfersOutlastTheLoginTimeout(t *testing.T) {
	s := New(Options{Logger: slog.New(slog.DiscardHandler)})
	synctest.Test(t, func(t *testing.T) {
		ours, browser := net.Pipe()
		defer browser.Close()
		c := &limitedConn{Conn: ours, server: s}
		isOpenLater := func() bool {
			time.Sleep(2 * comms.LobbyTimeout)
			return ours.SetDeadline(time.Time{}) == nil
		}
		trackConnState(c, http.StateActive)
		markLoggedIn(httptest.NewRequestWithContext(withConn(t.Context(), c), http.MethodPost, "/files/go", nil))
		if !isOpenLater() {
			t.Error("the connection was closed during a transfer")
		}
		trackConnState(c, http.StateIdle)
		if isOpenLater() {
			t.Error("the connection stayed open after the transfer")
		}
	})
}
