package webhook

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"compress/zlib"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"positivity-exchange/client"
	"positivity-exchange/client/parts"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

// recorder is a Handler with one webhook, and the room that it posts to.
type recorder struct {
	Rooms
	handler *Handler
	token   string
	stalled chan struct{} // if not nil, Say blocks until it is closed

	mu      sync.Mutex
	texts   []string
	records []comms.Record // without their content
}

func newRecorder(t *testing.T) *recorder {
	r, names := &recorder{token: comms.NewHookSecret()}, accounts.New()
	fact, err := names.Change(comms.ChangeName{User: "ci", Do: comms.AddHook, Value: "ops", Code: comms.HookKey(r.token)}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	names.Apply(comms.Position{Seq: 1}, fact, true)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	r.handler = New(t.Context(), Options{Names: names, ReadNames: func(context.Context) {}, Rooms: r, Go: running.Go, Logger: slog.New(slog.DiscardHandler)})
	return r
}

func (r *recorder) History(context.Context, comms.History) (comms.HistoryPage, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return comms.HistoryPage{Records: slices.Clone(r.records)}, nil
}

func (r *recorder) Say(_ context.Context, who comms.Person, p client.Pending, _ bool) (string, error) {
	if r.stalled != nil {
		<-r.stalled
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.ContainsFunc(r.records, func(stored comms.Record) bool { return stored.ID == p.ID }) {
		record := comms.Record{Seq: uint64(len(r.records) + 1), User: who.User, ID: p.ID, Time: time.Now().UnixMilli()}
		r.texts, r.records = append(r.texts, p.Content), append(r.records, record)
	}
	return "", parts.Check(p.Content)
}

// take returns and forgets the stored messages.
func (r *recorder) take() (texts []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	texts, r.texts = r.texts, nil
	return texts
}

// send makes a request. headers has one "Name: value" per line.
func (r *recorder) send(method, path, headers string, body io.Reader) (status int, answer string) {
	req, w := httptest.NewRequest(method, strings.ReplaceAll(path, "TOKEN", r.token), body), httptest.NewRecorder()
	for line := range strings.Lines(headers) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		req.Header.Add(name, value)
	}
	r.handler.ServeHTTP(w, req)
	return w.Code, w.Body.String()
}

func compressed[W io.WriteCloser](newWriter func(io.Writer) W, text string) string {
	var b bytes.Buffer
	w := newWriter(&b)
	fmt.Fprint(w, text)
	w.Close()
	return b.String()
}

func TestBodiesAreDecodedOrRejectedWithTheCause(t *testing.T) {
	const plain, zipped = "Content-Type: text/plain; charset=", "Content-Encoding: gzip"
	diskFull := compressed(gzip.NewWriter, `{"text":"disk full"}`)
	r := newRecorder(t)
	for name, test := range map[string]struct {
		method, headers, body string
		status                int
		want                  string // the message, or a part of the rejection
	}{
		"Latin-1 JSON":                {"POST", "Content-Type: application/json; charset=ISO-8859-1", "{\"text\":\"Gr\xfc\xdfe\"}", 200, "Grüße"},
		"UTF-8 called Latin-1":        {"POST", plain + "ISO-8859-1", "Grüße", 200, "Grüße"},
		"UTF-8 called ASCII":          {"POST", plain + "us-ascii", "Grüße", 200, "Grüße"},
		"quoted windows-1251":         {"POST", plain + `"windows-1251"`, "\xc4\xe8\xf1\xea", 200, "Диск"},
		"Shift JIS":                   {"POST", plain + "Shift_JIS", "\x93\xfa\x96\x7b", 200, "日本"},
		"UTF-16LE":                    {"POST", plain + "utf-16le", "\xe5\x65\x2c\x67", 200, "日本"},
		"UTF-16BE":                    {"POST", plain + "utf-16be", "\x4e\x00\x67\x2c", 200, "一本"},
		"UTF-16 with a mark":          {"POST", plain + "utf-8", "\xff\xfeo\x00k\x00", 200, "ok"},
		"undeclared UTF-16":           {"POST", "", "o\x00k\x00", 415, "declare the charset"},
		"ASCII in UTF-16":             {"POST", plain + "utf-16le", "o\x00k\x00", 200, "ok"},
		"NUL in a log":                {"PUT", "", "a\x00b: Gr\xfcn", 200, `a\x00b: Gr\xfcn`},
		"UTF-8 with a mark":           {"POST", "", "\uFEFF" + `{"text":"hi"}`, 200, "hi"},
		"a literal U+FFFD":            {"POST", "", "a\uFFFDb", 200, "a\uFFFDb"},
		"CR line ends":                {"POST", "", "one\rtwo\rthree\r", 200, "one\ntwo\nthree"},
		"a progress bar":              {"POST", "", "10%\r100%\ndone\n", 200, "100%\ndone"},
		"gzip":                        {"POST", zipped, diskFull, 200, "disk full"},
		"gzip and a charset":          {"PUT", "Content-Encoding: GZIP\n" + plain + "latin1", compressed(gzip.NewWriter, "Gr\xfc\xdfe"), 200, "Grüße"},
		"deflate":                     {"POST", "Content-Encoding: deflate", compressed(zlib.NewWriter, "hi"), 200, "hi"},
		"identity":                    {"POST", "Content-Encoding: identity", "hi", 200, "hi"},
		"a stray byte in a log":       {"PUT", "", "a.c:1: Gr\xfcn\nerror", 200, `a.c:1: Gr\xfcn` + "\nerror"},
		"undeclared Latin-1":          {"POST", "", "Gr\xfc\xdfe", 400, "as UTF-8"},
		"invalid Shift JIS":           {"POST", plain + "Shift_JIS", "ab\x93", 400, "as Shift_JIS"},
		"a charset without a decoder": {"POST", plain + "iso-2022-kr", "\x1b$)C\x0eGQ\x0f", 400, "as iso-2022-kr"},
		"a log in that charset":       {"PUT", plain + "iso-2022-kr", "hi", 200, "hi"},
		"unknown charset":             {"POST", plain + "ebcdic-x", "hi", 200, "hi"},
		"not in a known charset":      {"POST", plain + "ebcdic-x", "\x88\x89", 400, "ebcdic-x"},
		"a picture with a title":      {"PUT", "Title: Graph", "\x89PNG\r\n\x1a\n\x00\x00\x00\rIHDR\x00\x00\x00\x10\x00\x00\x00\x10", 415, "binary"},
		"undeclared gzip":             {"POST", "Title: Backup", diskFull, 415, "Content-Encoding: gzip"},
		"Brotli":                      {"POST", "Content-Encoding: br", "hi", 415, `"br"`},
		"two compressions":            {"POST", zipped + "\n" + zipped, compressed(gzip.NewWriter, diskFull), 415, `"gzip, gzip"`},
		"not gzip":                    {"POST", zipped, "just plain text", 400, "gzip"},
		"truncated gzip":              {"POST", zipped, diskFull[:len(diskFull)-4], 400, "gzip"},
		"too long once unpacked":      {"PUT", zipped, compressed(gzip.NewWriter, strings.Repeat("x", maxBody+1)), 413, "1 MiB"},
	} {
		status, answer := r.send(test.method, "/hook/TOKEN", test.headers, strings.NewReader(test.body))
		stored := r.take()
		if status != test.status || status == 200 && !slices.Equal(stored, []string{test.want}) || status != 200 && (stored != nil || !strings.Contains(answer, test.want)) {
			t.Errorf("%s: got %d %q and stored %q, want %d %q", name, status, answer, stored, test.status, test.want)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add("", "", []byte("\xff\xfeo\x00k\x00"), false)
	f.Add("gzip", "shift_jis", []byte(compressed(gzip.NewWriter, "\x93\xfa")), true)
	f.Fuzz(func(t *testing.T, compression, charset string, data []byte, isLog bool) {
		req := &http.Request{Header: http.Header{"Content-Encoding": {compression}, "Content-Type": {"text/plain; charset=" + charset}}}
		if text, err := decodeBody(req, upload{data: data, isLog: isLog}, maxTopicBody); err == nil && !utf8.Valid(text) {
			t.Errorf("got %q", text)
		}
	})
}

func TestBodyIsNotReadWithoutAValidToken(t *testing.T) {
	r := newRecorder(t)
	for _, path := range []string{"/hook/" + comms.NewHookSecret(), "/hook/", "/message"} {
		if status, _ := r.send("POST", path, "", iotest.ErrReader(io.ErrUnexpectedEOF)); status != 404 {
			t.Errorf("%s: got %d, want 404", path, status)
		}
	}
	r.handler.parsing.TryAcquire(maxParsing) // From here on, a request that is parsed never ends.
	for _, body := range []string{`{"blocks":[{}]}`, `{"topic":"` + comms.NewHookSecret() + `","message":"hi"}`} {
		if status, _ := r.send("POST", "/", "", strings.NewReader(body)); status != 404 {
			t.Errorf("%s: got %d, want 404", body, status)
		}
	}
}

func TestTokenInTheBodyMustBeTheTopic(t *testing.T) {
	r := newRecorder(t)
	for body, want := range map[string]int{`{"message":"hi", "topic": "TOKEN"}`: 200, "topic=TOKEN&message=hi": 200, `{"other":{"topic":"TOKEN"}}`: 404} {
		if status, _ := r.send("POST", "/", "Content-Type: application/x-www-form-urlencoded", strings.NewReader(strings.ReplaceAll(body, "TOKEN", r.token))); status != want {
			t.Errorf("%s: got %d, want %d", body, status, want)
		}
	}
}

// TestRetryWithAnotherTitleIsAnotherMessage covers requests with equal bodies, the first of which is still being stored.
func TestRetryWithAnotherTitleIsAnotherMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRecorder(t)
		r.stalled = make(chan struct{})
		r.send("POST", "/TOKEN", "Title: db1", strings.NewReader("down"))
		close(r.stalled)
		r.send("POST", "/TOKEN", "Title: db2", strings.NewReader("down"))
		synctest.Wait()
		if got := r.take(); len(got) != 2 {
			t.Errorf("got %q, want two messages", got)
		}
	})
}

// TestRepeatWaitsForTheRequestBeforeIt covers "down", "up" and "down" while the room is slow to store "up".
func TestRepeatWaitsForTheRequestBeforeIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRecorder(t)
		send := func(text string) { r.send("POST", "/TOKEN", "User-Agent: healthchecks.io", strings.NewReader(text)) }
		send("down")
		r.stalled = make(chan struct{})
		send("up")
		send("down")
		close(r.stalled)
		synctest.Wait()
		if got, want := r.take(), []string{"down", "up", "down"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

// pipeListener accepts in-memory connections, whose deadlines follow virtual time.
type pipeListener chan net.Conn

func (l pipeListener) Accept() (net.Conn, error) {
	if nc, open := <-l; open {
		return nc, nil
	}
	return nil, net.ErrClosed
}
func (l pipeListener) Close() error   { close(l); return nil }
func (l pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

// build is the output of a running build, uploaded as by curl -T -.
type build struct {
	nc     net.Conn
	status chan int
}

// serveBuilds serves the recorder with the router's read timeout, and returns a function that starts a build.
func (r *recorder) serveBuilds(t *testing.T) func() *build {
	ln, server := make(pipeListener), &http.Server{Handler: r.handler, ReadTimeout: 10 * time.Second}
	server.SetKeepAlivesEnabled(false)
	go server.Serve(ln)                                           //nolint:errcheck // the test checks the effect
	t.Cleanup(func() { server.Close(); time.Sleep(time.Minute) }) // The server lingers before it closes a connection.
	return func() *build {
		ours, theirs := net.Pipe()
		ln <- theirs
		b := &build{ours, make(chan int, 1)}
		fmt.Fprintf(ours, "PUT /hook/%s HTTP/1.1\r\nHost: px\r\nTransfer-Encoding: chunked\r\n\r\n", r.token)
		b.print("compiling\n")
		go func() {
			defer ours.Close()
			if res, err := http.ReadResponse(bufio.NewReader(ours), nil); err == nil {
				res.Body.Close()
				b.status <- res.StatusCode
			}
		}()
		return b
	}
}

// print sends a chunk. An empty one ends the upload.
func (b *build) print(text string) { fmt.Fprintf(b.nc, "%x\r\n%s\r\n", len(text), text) }

func TestSlowUploads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRecorder(t)
		start := r.serveBuilds(t)
		var builds []*build
		for range maxSlowPerUser + 1 {
			builds = append(builds, start())
			time.Sleep(2 * slowAfter)
		}
		if status := <-builds[maxSlowPerUser].status; status != 503 {
			t.Errorf("one upload too many: got %d, want 503", status)
		}
		if status, _ := r.send("PUT", "/hook/TOKEN", "", iotest.HalfReader(strings.NewReader("quick"))); status != 200 {
			t.Errorf("a quick upload meanwhile: got %d, want 200", status)
		}
		time.Sleep(time.Hour)
		builds[0].print("error: cannot link\n")
		builds[0].print("")
		if status := <-builds[0].status; status != 200 {
			t.Errorf("after a silent hour: got %d, want 200", status)
		}
		builds[1].nc.Close()
		for _, b := range builds[2:maxSlowPerUser] {
			if status := <-b.status; status != 408 {
				t.Errorf("an upload without an end: got %d, want 408", status)
			}
		}
		if got, want := r.take(), []string{"quick", "compiling\nerror: cannot link"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		if h := r.handler; !h.slow.TryAcquire(maxSlow) || !h.requests.TryAcquire(maxRequests) {
			t.Error("slow uploads or requests are still counted")
		}
	})
}
