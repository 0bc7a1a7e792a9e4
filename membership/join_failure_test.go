package membership_test

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/membership"
)

// logRecorder captures a node's log output at level Warn and above.
type logRecorder struct {
	level slog.Leveler // a lower level, or nil

	mu  sync.Mutex
	buf bytes.Buffer
}

func (r *logRecorder) Write(b []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.buf.Write(b)
}

// lines returns the logged lines that contain text.
func (r *logRecorder) lines(text string) (lines []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for line := range strings.Lines(r.buf.String()) {
		if strings.Contains(line, text) {
			lines = append(lines, line)
		}
	}
	return lines
}

// logTo is an option that makes a node log to r.
func (r *logRecorder) logTo(o *membership.Options) {
	o.Logger = slog.New(slog.NewTextHandler(r, &slog.HandlerOptions{Level: cmp.Or[slog.Leveler](r.level, slog.LevelWarn)}))
}

func secret(b byte) []byte { return bytes.Repeat([]byte{b}, 32) }

// A node whose seeds respond but reject it stops, or else logs one warning, which differs from that for unreachable seeds.
func TestRejectedJoinStopsOrWarnsOnce(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(*membership.Options)
		atStart int // warnings before Ready; the first hang-up causes none, as the peer may have just crashed
	}{
		"another secret":  {func(o *membership.Options) { o.Secret = secret(8) }, 1},
		"no secret":       {func(o *membership.Options) { o.Secret = nil }, 1},
		"another cluster": {func(o *membership.Options) { o.Cluster = "other" }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T, s *simulation) {
				s.start("s1", func(o *membership.Options) { o.Secret = secret(7) })
				rejected := s.launch("s3", func(o *membership.Options) { o.Secret = secret(7) }, c.change)
				rejected.ended.Wait()
				if rejected.err == nil || !strings.Contains(rejected.err.Error(), "rejected this node") {
					t.Errorf("Run returned %v, want a rejection", rejected.err)
				}
				var logged logRecorder
				s.start("s2", logged.logTo, func(o *membership.Options) { o.Secret, o.OutlastsRejection = secret(7), true }, c.change)
				if all := logged.lines(""); len(all) != c.atStart {
					t.Errorf("unexpected warnings at startup: %q", all)
				}
				time.Sleep(time.Minute)
				if n, all := len(logged.lines("cannot join a node")), logged.lines(""); n != 1 || len(all) != 1 {
					t.Errorf("got warnings %q after a minute, want one", all)
				}
			})
		})
	}
}

func TestRejectionBySomeSeedsOrForAMomentIsHarmless(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		own := s.start("s1")
		foreign := s.start("other", func(o *membership.Options) { o.Cluster, o.Join = "other", nil })
		s.start("s2", func(o *membership.Options) { o.Join = []string{foreign.Self().Gossip, own.Self().Gossip} })
		time.AfterFunc(time.Second, func() { foreign.stop() })
		s.start("s3", func(o *membership.Options) { o.Join = []string{foreign.Self().Gossip} })
	})
}

// An overloaded node stops in the middle of an exchange, or hangs up on a peer that it has waited for too long.
func TestJoinThatTimesOutDoesNotBlameTheSecret(t *testing.T) {
	const pushPullMessage = 6 // the first byte of memberlist's reply
	for name, respond := range map[string]func(net.Conn){
		"a partial reply": func(conn net.Conn) { conn.Write([]byte{pushPullMessage}) },
		"no reply":        func(net.Conn) {},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T, s *simulation) {
				slow := s.network.Host()
				listener, err := slow.Listen(slow.GossipAddr())
				if err != nil {
					t.Fatal(err)
				}
				defer listener.Close()
				go func() {
					for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
						respond(conn)
						conn.SetDeadline(time.Now().Add(2 * time.Second))
						io.Copy(io.Discard, conn)
						conn.Close()
					}
				}()
				var logged logRecorder
				node := s.start("s1", logged.logTo, func(o *membership.Options) { o.Join = []string{slow.GossipAddr()} })
				time.Sleep(time.Minute)
				if lines := logged.lines("secret"); len(lines) > 0 || node.IsRejected() {
					t.Errorf("got the warnings %q, and rejected: %t; want neither", lines, node.IsRejected())
				}
			})
		})
	}
}

func TestJoinSkipsAddressesThatHaveBecomeMembers(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		var nodes []*simNode
		var addrs []string
		for i := range 20 {
			nodes = append(nodes, s.start(fmt.Sprint("s", i)))
			addrs = append(addrs, nodes[i].Self().Gossip)
		}
		time.Sleep(2 * time.Second)
		logged := logRecorder{level: slog.LevelDebug}
		s.start("new", logged.logTo, func(o *membership.Options) { o.Join = addrs })
		// The first eight are tried at once, and a periodic exchange may coincide.
		if got := len(logged.lines("Initiating push/pull")); got == 0 || got > 9 {
			t.Errorf("the node exchanged its state %d times, want 1 to 9", got)
		}
	})
}

// If two incompatible nodes meet after both are ready, each logs a warning and keeps running.
func TestIncompatibleRunningNodesBothWarn(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		late := s.network.Host()
		var first, second logRecorder
		s.start("s1", first.logTo, func(o *membership.Options) { o.LogID, o.Join = "log-one", []string{late.GossipAddr()} })
		transport, err := late.Gossip()
		if err != nil {
			t.Fatal(err)
		}
		s.start("s2", second.logTo, func(o *membership.Options) {
			o.LogID, o.Join, o.Bind, o.Transport = "log-two", nil, late.GossipAddr(), transport
		})
		time.Sleep(time.Minute)
		for name, logged := range map[string]*logRecorder{"s1": &first, "s2": &second} {
			if lines := logged.lines("log-one"); len(lines) != 1 || !strings.Contains(lines[0], "log-two") {
				t.Errorf("%s warns %q, want one line that names both logs", name, logged.lines(""))
			}
		}
	})
}

// Run must return an error that names both logs, and must not warn about unreachable seeds.
func TestJoinWithDifferentLogFails(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		a := s.start("s1", func(o *membership.Options) { o.LogID = "log-one" })
		var logged logRecorder
		m := s.launch("s2", logged.logTo, func(o *membership.Options) { o.LogID = "log-two" })
		m.ended.Wait()
		if m.err == nil || !strings.Contains(m.err.Error(), "log-one") || !strings.Contains(m.err.Error(), "log-two") {
			t.Errorf("Run returned %v, want an error that names both logs", m.err)
		}
		if all := logged.lines(""); len(all) != 0 {
			t.Errorf("unexpected warnings: %q", all)
		}
		if n := len(a.Members()); n != 1 {
			t.Errorf("the cluster has %d members, want 1", n)
		}
	})
}

// A leftover server on a listed host must not stop the machines of the real cluster.
func TestConfirmedStorageOutlastsASeedWithAnother(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		s.start("leftover", func(o *membership.Options) { o.LogID = "log-one" })
		m := s.start("s2", func(o *membership.Options) { o.LogID, o.OutlastsOtherStorage = "log-two", true })
		if n := len(m.Members()); n != 1 {
			t.Errorf("the cluster has %d members, want 1", n)
		}
	})
}

// A node starts and leaves quickly even if some seeds are unreachable, and others are suspended processes whose
// kernel still accepts connections.
func TestUnresponsiveSeedsDoNotBlockStartOrStop(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		a := s.start("s1")
		var silent []string
		for range 4 {
			nowhere, frozen := s.network.Host(), s.network.Host()
			s.network.Cut(nowhere, a.host)
			if _, err := frozen.Listen(frozen.GossipAddr()); err != nil {
				t.Fatal(err)
			}
			silent = append(silent, nowhere.GossipAddr(), frozen.GossipAddr())
		}
		for i := range 6 {
			began := time.Now()
			var logged logRecorder
			m := s.launch("s2", logged.logTo, func(o *membership.Options) { o.Join = append(silent, "10.99.0.1:7946") })
			if i == 5 { // before it is ready
				m.Leave()
				m.ended.Wait()
				if took := time.Since(began); took > time.Second {
					t.Errorf("leaving during startup took %s", took)
				}
				continue
			}
			<-m.Ready()
			if took := time.Since(began); took > 5*time.Second {
				t.Errorf("ready after %s", took)
			}
			time.Sleep(time.Duration(i) * 700 * time.Millisecond)
			began = time.Now()
			m.stop()
			if took := time.Since(began); took > 100*time.Millisecond {
				t.Errorf("stopped after %s", took)
			}
			if all := logged.lines(""); len(all) != 1 || !strings.Contains(all[0], "no --join address responds") {
				t.Errorf("unexpected warnings: %q", all)
			}
		}
	})
}
