package contain

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func fail() { Inject("test", "panic-in-test") }

func failingCall() (err error) {
	defer AsError(&err)
	fail()
	return nil
}

func TestPanicEndsItsSession(t *testing.T) {
	failBeside := func(ctx context.Context) {
		go func() {
			defer Guard(ctx)
			fail()
		}()
		<-ctx.Done()
	}
	for name, session := range map[string]func(context.Context){
		"first goroutine": func(context.Context) { fail() },
		"other goroutine": failBeside,
		"detached work": func(ctx context.Context) {
			detached, cancel := Detach(ctx)
			defer cancel()
			failBeside(detached)
			<-ctx.Done()
		},
		"cleanup that locks": func(context.Context) {
			defer func() {
				var mu Mutex
				mu.Lock()
				defer mu.Unlock()
			}()
			fail()
		},
	} {
		before := Count()
		err := Run(t.Context(), func(ctx context.Context) error {
			session(ctx)
			return nil
		})
		if !errors.Is(err, ErrPanic) || Count() != before+1 {
			t.Errorf("%s: got %v after %d panics, want ErrPanic after 1", name, err, Count()-before)
		}
	}
}

func TestCallIsRecoveredUnderALock(t *testing.T) {
	var mu Mutex
	mu.Lock()
	defer mu.Unlock()
	if err := failingCall(); !errors.Is(err, ErrPanic) {
		t.Errorf("got %v, want ErrPanic", err)
	}
}

func TestAbortedResponseIsNoBug(t *testing.T) {
	server := httptest.NewServer(Handler(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		panic(http.ErrAbortHandler)
	})))
	defer server.Close()
	before := Count()
	if response, err := http.Get(server.URL); err == nil {
		response.Body.Close()
		t.Errorf("got %s, want a closed connection", response.Status)
	}
	if Count() != before {
		t.Error("the abort was counted as a panic")
	}
}

func TestLogIsLimitedAndOmitsText(t *testing.T) {
	var log strings.Builder
	SetLogger(slog.New(slog.NewTextHandler(&log, nil)))
	defer SetLogger(nil)
	reports.loggedAt = nil
	synctest.Test(t, func(*testing.T) {
		for range 150 {
			func() {
				defer Recover(nil)
				Inject("salary", "panic-in-salary")
			}()
			time.Sleep(time.Second)
		}
	})
	if got := strings.Count(log.String(), "level=ERROR"); got != 3 {
		t.Errorf("got %d entries in 150 s, want 3", got)
	}
	if !strings.Contains(log.String(), t.Name()) || strings.Contains(log.String(), "salary") {
		t.Errorf("got %s, want the stack without the panic's value", &log)
	}
}

// TestPanicsThatEndTheProcess runs each case within a session of a child process.
func TestPanicsThatEndTheProcess(t *testing.T) {
	cases := map[string]func(){
		"Mutex": func() {
			var mu Mutex
			mu.Lock()
			defer mu.Unlock()
			fail()
		},
		"embedded RWMutex": func() {
			var shared struct{ RWMutex }
			shared.Lock()
			defer shared.Unlock()
			fail()
		},
		"Crash": func() {
			defer Crash()
			fail()
		},
		"outside a session": func() {
			go func() {
				defer Guard(context.Background())
				fail()
			}()
			select {}
		},
		"not injected": func() { panic("a real bug") },
	}
	if run := cases[os.Getenv("CONTAIN_CASE")]; run != nil {
		t.Log(Run(t.Context(), func(context.Context) error {
			run()
			return nil
		}))
		return
	}
	for name := range cases {
		child := exec.Command(os.Args[0], "-test.run", t.Name())
		child.Env = append(os.Environ(), "CONTAIN_CASE="+name)
		out, err := child.CombinedOutput()
		if err == nil || !strings.Contains(string(out), "panic: ") || !strings.Contains(string(out), t.Name()+".func") {
			t.Errorf("%s: got %v and %s, want a crash with the original stack", name, err, out)
		}
	}
}

func TestOnlyGoTestEnablesInjection(t *testing.T) {
	for line, want := range map[string]bool{
		"room.test -test.paniconexit0 -test.timeout=10m0s": true,
		"px":              false,
		"px.test up":      false,
		"px send -test.v": false,
	} {
		if got := isRunByGoTest(strings.Fields(line)); got != want {
			t.Errorf("%s: got %v, want %v", line, got, want)
		}
	}
}
