package webhook

import (
	"errors"
	"io"
	"net/http"
	"os"
	"time"

	"positivity-exchange/resources/contain"
	"positivity-exchange/router/payload"
)

const (
	maxBody      = 1 << 20  // bytes of a request, before and after decompression: Alertmanager sends hundreds of alerts at once
	maxTopicBody = 64 << 10 // size limit in bytes for a request whose token is in the body
	maxLog       = 1 << 30  // bytes of an uploaded log; only its beginning and its end are kept
	keptStart    = 32 << 10 // bytes kept of a long log's beginning; at least logStart bytes after decoding any charset

	slowAfter      = time.Second   // an upload that takes longer counts as slow
	slowTimeout    = 6 * time.Hour // time limit for a slow upload; other requests have the server's read timeout
	maxSlow        = 64            // concurrent slow uploads in total
	maxSlowPerUser = 32            // concurrent slow uploads per user
)

var (
	errTooLong     = &httpError{http.StatusRequestEntityTooLarge, "the body has more than 1 MiB, or it contains the webhook token and has more than 64 KiB; upload a long log uncompressed, with curl -T"}
	errLogTooLong  = &httpError{http.StatusRequestEntityTooLarge, "nothing was stored: the uploaded log has more than 1 GiB; shorten it, for example with tail"}
	errInterrupted = &httpError{http.StatusBadRequest, "nothing was stored: the request was interrupted or took too long"}
	errTooSlow     = &httpError{http.StatusRequestTimeout, "nothing was stored: the upload took more than 6 hours; write the log to a file and send that"}
	errTooManySlow = &httpError{http.StatusServiceUnavailable, "nothing was stored: too many slow uploads are in progress; write the log to a file and send that"}
)

// upload is the body of a request, as it was sent.
type upload struct {
	data    []byte
	isLog   bool  // plain text sent as by curl -T, which is shortened if it is too long
	omitted int64 // bytes of a log that are missing after the first keptStart
}

// isLogUpload reports whether a request uploads an uncompressed log. If that is too long, it is shortened instead of
// rejected, because producing it again would mean rerunning the build.
func isLogUpload(req *http.Request) bool {
	return payload.IsLog(req) && len(contentEncodings(req)) == 0
}

// readAuthenticatedBody reads the body of an authenticated request. If the upload is slow, as a running build's output
// is, the request releases the semaphore slots in held, takes slots reserved for slow uploads instead, and gets more
// time. A slow upload therefore never keeps quick requests waiting.
func (h *Handler) readAuthenticatedBody(w http.ResponseWriter, req *http.Request, from *authenticatedWebhook, held *heldSlots) (u upload, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer contain.AsError(&err)
		if isLogUpload(req) {
			u, err = readLog(req.Body)
		} else {
			u, err = readWhole(req, maxBody)
		}
	}()
	select {
	case <-done:
		return u, responseForReadError(err, errInterrupted)
	case <-time.After(slowAfter):
	}
	timedOut := errTooManySlow
	if slow, ok := acquire(0, from.slow, h.slow); ok {
		held.release()
		*held, timedOut = slow, errTooSlow
		if err := http.NewResponseController(w).SetReadDeadline(time.Now().Add(slowTimeout)); err != nil {
			h.Logger.Debug("cannot extend the timeout of a slow upload", "err", err)
		}
	}
	<-done
	return u, responseForReadError(err, timedOut)
}

// responseForReadError converts an error from reading a body to a response. It returns nil for nil.
func responseForReadError(err error, timedOut *httpError) error {
	var refused *httpError
	switch {
	case err == nil, errors.As(err, &refused):
		return err
	case errors.Is(err, os.ErrDeadlineExceeded):
		return timedOut
	}
	return errInterrupted
}

// readWhole reads a body of up to limit bytes.
func readWhole(req *http.Request, limit int64) (upload, error) {
	if req.ContentLength > limit && req.Header.Get("Expect") != "" {
		// Reject before reading only if the request has an Expect header. Other senders do not read the response while
		// they are still writing the body.
		return upload{}, errTooLong
	}
	data, err := readAtMost(req.Body, limit)
	return upload{data: data}, err
}

// readAtMost reads all of r. It returns errTooLong if that is more than limit bytes.
func readAtMost(r io.Reader, limit int64) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, limit+1))
	if int64(len(data)) > limit {
		return nil, errTooLong
	}
	return data, err
}

// readLog reads a log, and keeps up to maxBody bytes of it: the beginning and the end.
func readLog(r io.Reader) (upload, error) {
	const drop = maxBody / 4 // a multiple of 4, which keeps UTF-16 aligned
	u := upload{isLog: true}
	chunk := make([]byte, 16<<10)
	for {
		n, err := r.Read(chunk)
		if len(u.data)+n > maxBody {
			u.data = append(u.data[:keptStart], u.data[keptStart+drop:]...)
			u.omitted += drop
		}
		u.data = append(u.data, chunk[:n]...)
		switch {
		case u.omitted+int64(len(u.data)) > maxLog:
			return upload{}, errLogTooLong
		case err == io.EOF:
			return u, nil
		case err != nil:
			return upload{}, err
		}
	}
}
