package s3test

import (
	"net/http"
	"net/http/httptest"
	"strconv"
	"sync/atomic"
	"testing"

	"positivity-exchange/comms/server/filestore/s3store"
)

// Tests on virtual time cannot use sockets, but must still pass through the S3 client, which interprets the responses.

// Memory is an S3 server with one empty bucket, which clients reach without a network.
type Memory struct {
	// Intercept handles each request if it is set. serve returns the server's response.
	Intercept atomic.Pointer[func(r *http.Request, serve func() *http.Response) *http.Response]

	t       testing.TB
	handler http.Handler
}

// NewMemory returns a Memory.
func NewMemory(t testing.TB) *Memory { return &Memory{t: t, handler: newHandler(t)} }

// Bucket returns a new client.
func (m *Memory) Bucket() *s3store.Bucket {
	bucket, err := s3store.New(s3store.Config{URL: "http://s3.invalid/chat/px", AccessKey: "a", SecretKey: "s", Transport: m})
	if err != nil {
		m.t.Fatal(err)
	}
	return bucket
}

// RoundTrip implements http.RoundTripper.
func (m *Memory) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	serve := func() *http.Response {
		received, recorder := r.Clone(r.Context()), httptest.NewRecorder()
		received.Header.Set("Content-Length", strconv.FormatInt(r.ContentLength, 10))
		if received.Body == nil {
			received.Body = http.NoBody
		}
		m.handler.ServeHTTP(recorder, received)
		return recorder.Result()
	}
	if intercept := m.Intercept.Load(); intercept != nil {
		return (*intercept)(r, serve), nil
	}
	return serve(), nil
}

// Respond returns a response to r. That to a HEAD request has no body.
func Respond(r *http.Request, status int, body string) *http.Response {
	recorder := httptest.NewRecorder()
	recorder.WriteHeader(status)
	if r.Method != http.MethodHead {
		recorder.Body.WriteString(body)
	}
	return recorder.Result()
}

// Refuse returns an error response of S3.
func Refuse(r *http.Request, status int, code string) *http.Response {
	return Respond(r, status, "<Error><Code>"+code+"</Code></Error>")
}
