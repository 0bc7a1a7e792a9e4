package s3test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"positivity-exchange/comms/server/filestore/s3store"
)

// Server is an S3 server with one empty bucket.
type Server struct {
	Config s3store.Config
	// Failure is the HTTP status of all responses, Hang, or 0 for normal service.
	Failure atomic.Int64
	// Observer is called before each request, if it is set.
	Observer atomic.Pointer[func(*http.Request)]
}

// Hang is the Failure of a server that never responds.
const Hang = -1

func newHandler(t testing.TB) http.Handler {
	backend := s3mem.New()
	if err := backend.CreateBucket("chat"); err != nil {
		t.Fatal(err)
	}
	return gofakes3.New(backend).Server()
}

// Start starts a Server, which stops with the test.
func Start(t testing.TB) *Server {
	s, handler := &Server{}, newHandler(t)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if observe := s.Observer.Load(); observe != nil {
			(*observe)(r)
		}
		switch failure := s.Failure.Load(); failure {
		case 0:
			handler.ServeHTTP(w, r)
		case Hang:
			if _, err := io.Copy(io.Discard, r.Body); err == nil {
				<-r.Context().Done()
			}
		default:
			w.WriteHeader(int(failure))
		}
	}))
	t.Cleanup(server.Close)
	s.Config = s3store.Config{URL: server.URL + "/chat/px", AccessKey: "access", SecretKey: "secret"}
	return s
}
