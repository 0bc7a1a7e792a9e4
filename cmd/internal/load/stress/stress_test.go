package stress

import (
	"context"
	"errors"
	"flag"
	"math"
	"os"
	"strings"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/comms"
	"positivity-exchange/membership/membershiptest"
)

// TestMain raises the parallelism, because the parallel tests mostly wait.
func TestMain(m *testing.M) {
	flag.Set("test.parallel", "16") //nolint:errcheck // only a default: the command line is parsed later
	membershiptest.Main(m)
}

// quickProfile returns a profile that ends after the given number of messages.
func quickProfile(messages int) Profile {
	return Profile{Name: "quick", Rooms: 2, Sessions: 6, Joins: 1, Senders: 2, Window: 3, Size: 21, Messages: messages, Duration: time.Minute}
}

// longDrain waits long enough for every message to arrive on a busy machine.
var longDrain = Options{DrainTimeout: 2 * time.Minute}

// isCorrupted selects the delivery that the tests corrupt: a message in the middle of the run. The recipient is not the
// sender, whose copy is the acknowledgement, because the run ends only once all messages are acknowledged.
func isCorrupted(d delivery) bool { return d.line.Seq == 7+20 && d.member == (d.sender+1)%2 }

// TestDeliveryErrorsAreDetected has the server make each possible delivery error once.
func TestDeliveryErrorsAreDetected(t *testing.T) {
	var held *delivery                    // for the case that swaps two messages
	var before, doubled comms.UserMessage // message 26, for the cases that resend it
	tests := []struct {
		name    string
		deliver func(delivery) [][]byte
		count   func(checker.Tally) int64 // at least 1 is expected
		says    string
	}{
		{"lost in the middle", func(d delivery) [][]byte {
			if isCorrupted(d) {
				return nil
			}
			return deliverUnchanged(d)
		}, func(t checker.Tally) int64 { return t.Lost }, "messages lost or out of order: 1; received sequence 28 after sequence 26"},
		{"doubled", func(d delivery) [][]byte {
			if isCorrupted(d) {
				return [][]byte{d.bytes(), d.bytes()}
			}
			return deliverUnchanged(d)
		}, func(t checker.Tally) int64 { return t.Doubled }, "duplicate message: received sequence 27 after sequence 27"},
		{"two messages swapped", func(d delivery) [][]byte {
			if isCorrupted(d) {
				held = &d
				return nil
			}
			if held != nil && d.member == held.member {
				out := [][]byte{d.bytes(), held.bytes()}
				held = nil
				return out
			}
			return deliverUnchanged(d)
		}, func(t checker.Tally) int64 { return t.OutOfOrder }, "received sequence 28 after sequence 26"},
		{"content altered", func(d delivery) [][]byte {
			if isCorrupted(d) {
				d.line.Content = d.line.Content[:18] + "#" + d.line.Content[19:]
			}
			return deliverUnchanged(d)
		}, func(t checker.Tally) int64 { return t.Altered }, "content that no session sent"},
		{"another message under the number for one reader", func(d delivery) [][]byte {
			if d.line.Seq == 7+19 {
				before = d.line
			}
			if isCorrupted(d) {
				d.line.ID, d.line.Content = before.ID, before.Content
			}
			return deliverUnchanged(d)
		}, func(t checker.Tally) int64 { return t.OutOfOrder }, "readers received different messages with sequence"},
		{"the same message twice for all, under two numbers", func(d delivery) [][]byte {
			if d.line.Seq < 7+20 {
				doubled = d.line
				return deliverUnchanged(d)
			}
			d.line.Seq++ // 27 becomes a repeat of the previous message
			if d.line.Seq > 7+21 {
				return deliverUnchanged(d)
			}
			again := doubled
			again.Seq++
			return [][]byte{comms.AppendEvent(nil, again), d.bytes()}
		}, func(t checker.Tally) int64 { return t.Doubled }, "has two sequence numbers"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			s := serve(t, listen(t), test.deliver)
			p := quickProfile(200)
			p.Rooms = 1 // so that the numbers above are reached
			result, err := Run(t.Context(), NewPx([]string{s.addr()}, nil), p, longDrain)
			if !errors.Is(err, ErrWrong) {
				t.Fatalf("got %v, want %v", err, ErrWrong)
			}
			if test.count(result.Tally) < 1 {
				t.Errorf("it is not counted: %+v", result.Tally)
			}
			if said := strings.Join(result.Faults, "\n"); !strings.Contains(said, test.says) {
				t.Errorf("the faults do not say %q:\n%s", test.says, said)
			}
		})
	}
}

// TestLostLastMessageIsDetected covers a loss that no later message reveals.
func TestLostLastMessageIsDetected(t *testing.T) {
	t.Parallel()
	const messages = 200
	s := serve(t, listen(t), func(d delivery) [][]byte {
		if d.line.Seq == 7+messages && d.member == (d.sender+1)%2 {
			return nil
		}
		return deliverUnchanged(d)
	})
	p := quickProfile(messages)
	p.Rooms = 1
	result, err := Run(t.Context(), NewPx([]string{s.addr()}, nil), p, Options{DrainTimeout: 200 * time.Millisecond})
	if said := strings.Join(result.Faults, "\n"); !errors.Is(err, ErrWrong) || result.Lost < 1 || !strings.Contains(said, "did not arrive within") {
		t.Errorf("got %v, %+v, %s", err, result.Tally, said)
	}
}

func TestCorrectServerPasses(t *testing.T) {
	s := serve(t, listen(t), deliverUnchanged)
	r, err := Run(t.Context(), NewPx([]string{s.addr()}, nil), quickProfile(500), longDrain)
	if err != nil {
		t.Fatal(err)
	}
	if r.Sent != 500 || r.Acknowledged != 500 || r.Delivered != 1500 || r.Lost+r.Doubled+r.OutOfOrder+r.Altered != 0 {
		t.Errorf("got %+v, want 500 sent and 1500 delivered", r.Tally)
	}
	if r.Arrivals != 6 || r.Latency.Max <= 0 {
		t.Errorf("%d sessions arrived, latency %s", r.Arrivals, r.Latency)
	}
}

// TestForeignMessagesAreNotErrors checks that other users may post and change topics during a run.
func TestForeignMessagesAreNotErrors(t *testing.T) {
	s := serve(t, listen(t), deliverUnchanged)
	s.deliver = func(d delivery) [][]byte {
		d.line.Seq = d.line.Seq*3 - 16 // 8, 9, 10 become 8, 11, 14
		d.line.Time = 2
		other := comms.UserMessage{Room: d.line.Room, User: "bob", Content: "a \"b\" \\ \n", ID: "x.1", Seq: d.line.Seq + 1, Epoch: 1, Time: 1}
		topic := comms.TopicChanged{Room: d.line.Room, User: "bob", Topic: "t", ID: "x.2", Seq: d.line.Seq + 2, Epoch: 1, Time: 1}
		return [][]byte{d.bytes(), comms.AppendEvent(nil, other), comms.AppendEvent(nil, topic), comms.AppendEvent(nil, comms.Presence{Room: d.line.Room, Joined: []string{"bob"}, Count: 2})}
	}
	r, err := Run(t.Context(), NewPx([]string{s.addr()}, nil), quickProfile(100), longDrain)
	if err != nil {
		t.Fatal(err)
	}
	if r.Delivered != 300 || r.Foreign != 600 {
		t.Errorf("got %d delivered and %d foreign, want 300 and 600", r.Delivered, r.Foreign)
	}
}

// TestJoinsAreRedirectedAndRetried checks that a join is retried later, or at another shard, as the server directs.
func TestJoinsAreRedirectedAndRetried(t *testing.T) {
	s := serve(t, listen(t), deliverUnchanged)
	other := serve(t, listen(t), deliverUnchanged)
	other.rooms["stress-0"] = &fakeRoom{}
	later := 0
	s.refuse = func(c comms.Command) comms.Event {
		j, ok := c.(comms.JoinRoom)
		switch {
		case !ok:
		case j.Room == "stress-0":
			return comms.Redirect{Room: j.Room, Addr: other.addr()}
		case later < 5:
			later++
			return comms.Error{Code: comms.CodeNotReady, Room: j.Room, Retry: 1}
		}
		return nil
	}
	r, err := Run(t.Context(), NewPx([]string{s.addr()}, nil), quickProfile(100), longDrain)
	if err != nil || r.Delivered != 300 || later != 5 {
		t.Errorf("%d delivered, %d times later, %v", r.Delivered, later, err)
	}
}

func TestAbortedRunReportsCause(t *testing.T) {
	tests := []struct {
		name   string
		refuse func(comms.Command) comms.Event
		says   string
	}{
		{"a message is refused", func(c comms.Command) comms.Event {
			if m, ok := c.(comms.SendMessage); ok {
				return comms.Error{Code: comms.CodeStorage, Message: "disk full", Room: m.Room, ID: m.ID, Retry: 500}
			}
			return nil
		}, "disk full"},
		{"a room cannot be joined", func(c comms.Command) comms.Event {
			if j, ok := c.(comms.JoinRoom); ok {
				return comms.Error{Code: comms.CodeNoRoom, Message: "there is no room", Room: j.Room}
			}
			return nil
		}, "there is no room"},
		{"a room moves away", func(c comms.Command) comms.Event {
			if m, ok := c.(comms.SendMessage); ok {
				return comms.RoomMoved{Rooms: []string{m.Room}, Shard: "s2"}
			}
			return nil
		}, "moved to shard s2"},
		{"the server says goodbye", func(c comms.Command) comms.Event {
			if _, ok := c.(comms.SendMessage); ok {
				return comms.Goodbye{Reason: "shutdown"}
			}
			return nil
		}, "the server ended the session: shutdown"},
		{"nobody may log in", func(c comms.Command) comms.Event {
			if _, ok := c.(comms.Hello); ok {
				return comms.Error{Code: comms.CodeVersion, Message: "not this version"}
			}
			return nil
		}, "not this version"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			s := serve(t, listen(t), deliverUnchanged)
			s.refuse = test.refuse
			_, err := Run(t.Context(), NewPx([]string{s.addr()}, nil), quickProfile(100), longDrain)
			if err == nil || !strings.Contains(err.Error(), test.says) {
				t.Errorf("got %v, want an error that says %q", err, test.says)
			}
		})
	}
}

func TestPingIsAnswered(t *testing.T) {
	s := serve(t, listen(t), func(d delivery) [][]byte {
		return [][]byte{comms.AppendEvent(nil, comms.PingEvent{N: d.line.Seq}), d.bytes()}
	})
	pongs := 0
	s.refuse = func(c comms.Command) comms.Event {
		if _, ok := c.(comms.Pong); ok {
			pongs++
		}
		return nil
	}
	if _, err := Run(t.Context(), NewPx([]string{s.addr()}, nil), quickProfile(50), longDrain); err != nil {
		t.Fatal(err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if pongs == 0 {
		t.Error("no pong")
	}
}

// TestEveryKindOfLoad runs each kind of load against a correct server.
func TestEveryKindOfLoad(t *testing.T) {
	t.Parallel()
	base := Profile{Rooms: 4, Sessions: 12, Joins: 2, Senders: All, Size: 40, Duration: 300 * time.Millisecond}
	tests := map[string]func(*Profile){
		"silent":                 func(p *Profile) { p.Senders = 0 },
		"closed loop":            func(p *Profile) { p.Window = 2 },
		"open loop":              func(p *Profile) { p.Rate = 400 },
		"each in its turn":       func(p *Profile) { p.Every = 50 * time.Millisecond },
		"they come one by one":   func(p *Profile) { p.Every, p.Ramp = 40*time.Millisecond, 200*time.Millisecond },
		"they come and they go":  func(p *Profile) { p.Window, p.Talk = 1, 3 },
		"with a warm-up":         func(p *Profile) { p.Window, p.Warmup = 2, 50*time.Millisecond },
		"a bound on the traffic": func(p *Profile) { p.Window, p.Messages, p.Duration = 2, 30, 20*time.Second },
	}
	for name, change := range tests {
		t.Run(name, func(t *testing.T) {
			p := base
			change(&p)
			r := runLoad(t, p)
			for tries := 1; !timeSufficed(r) && tries < 6; tries++ {
				p.Duration *= 2
				r = runLoad(t, p)
			}
			if silent := p.Senders == 0; silent != (r.Delivered == 0) || !silent && r.Acknowledged != r.Sent {
				t.Errorf("%+v", r.Tally)
			}
			if p.Messages > 0 && r.Sent != int64(p.Messages) {
				t.Errorf("%d sent, want %d", r.Sent, p.Messages)
			}
			if !timeSufficed(r) {
				t.Errorf("%d sent in %.2f s, %d sessions came", r.Sent, r.Seconds, r.Arrivals)
			}
			if r.Measured > 0 && (r.CPU <= 0 || r.PerSecond <= 0) {
				t.Errorf("no cost was measured: %+v", r)
			}
		})
	}
}

func runLoad(t *testing.T, p Profile) Result {
	t.Helper()
	s := serve(t, listen(t), deliverUnchanged)
	r, err := Run(t.Context(), NewPx([]string{s.addr()}, nil), p, Options{Pids: []int{os.Getpid()}, DrainTimeout: longDrain.DrainTimeout})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// timeSufficed reports whether a timed load sent anything and, in open loop, about the expected number of messages.
// On a busy machine the start and end are late, which matters less in a longer run.
func timeSufficed(r Result) bool {
	p := r.Profile
	if p.Talk > 0 {
		return r.Arrivals > int64(p.Sessions)
	} else if p.Rate > 0 {
		due := p.Rate * r.Seconds
		return math.Abs(float64(r.Sent)-due) <= due/10
	}
	return r.Sent > 0 || p.silent()
}

func TestInterruptedRunReturnsPartialResult(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	s := serve(t, listen(t), deliverUnchanged)
	p := quickProfile(0)
	p.Window, p.Rate = 0, 100
	r, err := Run(ctx, NewPx([]string{s.addr()}, nil), p, Options{Progress: func(p Progress) {
		if p.Phase == "measure" && p.Tally.Delivered > 0 {
			cancel()
		}
	}})
	if !errors.Is(err, context.Canceled) || r.Delivered == 0 || r.Seconds == 0 {
		t.Errorf("%v; %d delivered in %.3f s", err, r.Delivered, r.Seconds)
	}
}
