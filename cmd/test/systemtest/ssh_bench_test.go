package systemtest

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"io"
	"sync"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/cmd/internal/load/stress"
)

// benchScreen is the terminal of an SSH user.
type benchScreen struct {
	keys io.Writer
	more chan struct{} // signalled when drawn grows

	mu    sync.Mutex
	drawn []byte // output since the last key
}

// Write records the client's output.
func (s *benchScreen) Write(drawn []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.drawn = append(s.drawn, drawn...)
	select {
	case s.more <- struct{}{}:
	default:
	}
	return len(drawn), nil
}

// awaitText waits until the client has drawn text in one piece.
func (s *benchScreen) awaitText(text string) error {
	for late := time.After(commandTimeout); ; {
		s.mu.Lock()
		there := bytes.Contains(s.drawn, []byte(text))
		s.mu.Unlock()
		if there {
			return nil
		}
		select {
		case <-s.more:
		case <-late:
			return fmt.Errorf("%q is not on the screen", text)
		}
	}
}

// typeKey presses one key, and returns the time until its letter is drawn.
func (s *benchScreen) typeKey(letter string) (time.Duration, error) {
	s.mu.Lock()
	s.drawn = nil
	s.mu.Unlock()
	began := time.Now()
	if _, err := io.WriteString(s.keys, letter); err != nil {
		return 0, err
	}
	err := s.awaitText(letter)
	return time.Since(began), err
}

// openBenchScreen logs in to px ssh with a new account and a 120x35 window, and waits for the chat screen.
func openBenchScreen(b *testing.B, addr, name string) (*benchScreen, error) {
	_, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, err
	}
	key, err := ssh.NewSignerFromKey(private)
	if err != nil {
		return nil, err
	}
	conn, err := ssh.Dial("tcp", addr, &ssh.ClientConfig{
		User: name, Auth: []ssh.AuthMethod{ssh.PublicKeys(key)}, HostKeyCallback: ssh.InsecureIgnoreHostKey(),
	})
	if err != nil {
		return nil, err
	}
	b.Cleanup(func() { conn.Close() })
	session, err := conn.NewSession()
	if err != nil {
		return nil, err
	}
	s := &benchScreen{more: make(chan struct{}, 1)}
	session.Stdout = s
	if s.keys, err = session.StdinPipe(); err != nil {
		return nil, err
	}
	if err := session.RequestPty("xterm-256color", 35, 120, nil); err != nil {
		return nil, err
	}
	if err := session.Shell(); err != nil {
		return nil, err
	}
	return s, s.awaitText("▸")
}

// BenchmarkSSHUsers connects 10 and then 500 users to one room, of whom 10 type. It reports the memory of px ssh
// and the keystroke latency, both in a quiet room and with one message per second. On a busy machine, the reported
// CPU time is more meaningful.
func BenchmarkSSHUsers(b *testing.B) {
	dir := b.TempDir()
	startShard(b, dir, "s1")
	router := startRouter(b, dir).addr("client")
	server := start(b, "ssh", "--router", router, "--data", dir, "--listen", "127.0.0.1:0", "--max-sessions", "1000")
	usage := func() stress.Usage {
		u, err := stress.UsageOf([]int{server.cmd.Process.Pid})
		if err != nil {
			b.Fatal(err)
		}
		return u
	}
	speaker := connectTo(b, "speaker", router)
	drainEvents(speaker)
	if err := speaker.Join(b.Context(), "general", nil); err != nil {
		b.Fatal(err)
	}
	var people []*benchScreen
	empty := usage().Memory
	for _, n := range []int{10, 500} {
		connectSSHUsers(b, server.addr("ssh"), &people, n)
		sleep(b.Context(), 10*time.Second) // lets px release temporary memory
		for _, room := range []string{"quiet", "talk"} {
			var keys, work []time.Duration
			spokeAt := time.Now()
			for began := spokeAt; time.Since(began) < 15*time.Second; sleep(b.Context(), 5*time.Millisecond) {
				if room == "talk" && time.Since(spokeAt) > time.Second {
					spokeAt = time.Now()
					if _, err := speaker.Post("general", "a message of some words, as people write them"); err != nil {
						b.Fatal(err)
					}
				}
				before := usage().CPU
				took, err := people[len(keys)%10].typeKey(string('а' + rune(len(keys)/10%32)))
				if err != nil {
					b.Fatal(err)
				}
				keys, work = append(keys, took), append(work, usage().CPU-before)
			}
			report := func(took []time.Duration, what string) {
				b.ReportMetric(float64(checker.Percentile(took, 0.99).Microseconds())/1000, fmt.Sprintf("%s-p99-ms/%d-%s", what, n, room))
			}
			report(keys, "key")
			report(work, "cpu")
		}
		b.ReportMetric(float64(usage().Memory-empty)/(1<<20), fmt.Sprintf("MiB/%d", n))
	}
	b.ReportMetric(0, "ns/op")
}

// connectSSHUsers connects more users, 8 at a time, until there are n.
func connectSSHUsers(b *testing.B, addr string, people *[]*benchScreen, n int) {
	var coming sync.WaitGroup
	var mu sync.Mutex
	next := len(*people)
	for range 8 {
		coming.Go(func() {
			for {
				mu.Lock()
				number := next
				next++
				mu.Unlock()
				if number >= n {
					return
				}
				s, err := openBenchScreen(b, addr, fmt.Sprint("person", number))
				if err != nil {
					b.Error(err)
					return
				}
				mu.Lock()
				*people = append(*people, s)
				mu.Unlock()
			}
		})
	}
	if coming.Wait(); b.Failed() {
		b.FailNow()
	}
}
