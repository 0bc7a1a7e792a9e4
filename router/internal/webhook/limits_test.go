package webhook

import (
	"compress/gzip"
	"errors"
	"io"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/resources/testkit/testlimit"
)

// try sends a request, and returns the response as an error unless its status is 200.
func (r *recorder) try(method, path, headers string, body io.Reader) error {
	if status, answer := r.send(method, path, headers, body); status != 200 {
		return errors.New(answer)
	}
	return nil
}

func TestStatedLimits(t *testing.T) {
	r := newRecorder(t)
	padded := func(json string, n int) string { return json + strings.Repeat(" ", n-len(json)) }
	testlimit.Check(t, []testlimit.Limit{
		{"body", 1 << 20, "1 MiB", func(n int) error {
			return r.try("POST", "/hook/TOKEN", "", strings.NewReader(padded(`{"text":"plain"}`, n)))
		}},
		{"decompressed body", 1 << 20, "1 MiB", func(n int) error {
			body := compressed(gzip.NewWriter, padded(`{"text":"compressed"}`, n))
			return r.try("POST", "/hook/TOKEN", "Content-Encoding: gzip", strings.NewReader(body))
		}},
		{"body with the secret", 64 << 10, "64 KiB", func(n int) error {
			return r.try("POST", "/", "", strings.NewReader(padded(`{"topic":"`+r.token+`","message":"hi"}`, n)))
		}},
	})
}

func TestSoakLargestLog(t *testing.T) {
	testlevel.Soak(t)
	r, mebibyte := newRecorder(t), strings.Repeat("a line of a log\n", 1<<16)
	testlimit.Check(t, []testlimit.Limit{{"log", 1 << 30, "1 GiB", func(n int) error {
		var log []io.Reader
		for ; n > 0; n -= len(mebibyte) {
			log = append(log, strings.NewReader(mebibyte[:min(n, len(mebibyte))]))
		}
		return r.try("PUT", "/hook/TOKEN", "", io.MultiReader(log...))
	}}})
}
