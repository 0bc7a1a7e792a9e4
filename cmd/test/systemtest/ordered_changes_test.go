package systemtest

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/plain"
	"positivity-exchange/client/query"
	"positivity-exchange/comms"
)

// overtakingConn delays each record by a second, so that responses overtake it.
type overtakingConn struct {
	net.Conn
	reordered *io.PipeReader
}

func (c overtakingConn) Read(b []byte) (int, error) { return c.reordered.Read(b) }

func (c overtakingConn) Close() error { return errors.Join(c.reordered.Close(), c.Conn.Close()) }

// withLateRecords returns connections of the type overtakingConn. onDone can rewrite each "done" event.
func withLateRecords(dial dialFunc, onDone func(line string) string) dialFunc {
	return func(ctx context.Context, addr string) (net.Conn, error) {
		conn, err := dial(ctx, addr)
		if err != nil {
			return nil, err
		}
		reader, writer := io.Pipe()
		records := make(chan string, 100)
		go func() {
			defer writer.Close()
			for line := range records {
				time.Sleep(time.Second)
				fmt.Fprintln(writer, line)
			}
		}()
		go func() {
			defer close(records)
			for lines := bufio.NewScanner(conn); lines.Scan(); {
				switch line := lines.Text(); {
				case strings.HasPrefix(line, `{"_et":"user_message"`):
					records <- line
				case strings.HasPrefix(line, `{"_et":"done"`):
					fmt.Fprintln(writer, onDone(line))
				default:
					fmt.Fprintln(writer, line)
				}
			}
		}()
		return overtakingConn{conn, reader}, nil
	}
}

func TestPipedCommandsChooseAfterEarlierLines(t *testing.T) {
	head := regexp.MustCompile(`,"head":\d+`)
	for name, replacement := range map[string]string{"current shard": "$0", "shard without heads": ""} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				t.Cleanup(func() { time.Sleep(time.Minute) }) // for the last late records
				c := startBubbleCluster(t)
				o := newOffice(t, c.router, c.secret, c.network.Host().Dial)
				dial := withLateRecords(c.network.Host().Dial, func(line string) string {
					if strings.Contains(line, `"r":"tea"`) && !head.MatchString(line) {
						t.Errorf("no head in %s", line)
					}
					return head.ReplaceAllString(line, replacement)
				})
				s, err := client.Connect(t.Context(), client.Options{Routers: []string{c.router}, Dial: dial, User: randomUserName, Key: o.key})
				o.must(err)
				defer s.Close()
				var output strings.Builder
				input := strings.NewReader("one\ntwo\nthree\nfour\n/delete\n/delete\n/edit 2nd\nfive\n/delete\n")
				o.must(plain.Run(t.Context(), plain.Options{Session: s, Room: "tea", In: input, Out: &output, Script: true}))
				if got, want := (runResult{stored: o.storedItems()}).outcome(), "#tea: one; #tea: 2nd"; got != want {
					t.Errorf("got %s, want %s, after the output:\n%s", got, want, &output)
				}
			})
		})
	}
}

func TestQueuedChangesKeepTheirOrderInAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startBubbleCluster(t)
		o := newOffice(t, c.router, c.secret, c.network.Host().Dial)
		link := &slowLink{dial: c.network.Host().Dial}
		defer link.close()
		s, err := client.Connect(t.Context(), client.Options{Routers: []string{c.router}, Dial: link.connect, User: randomUserName, Key: o.key})
		o.must(err)
		defer s.Close()
		seq := o.post(randomUserName, "#tea", "draft")
		o.must(s.Join(t.Context(), "tea", nil))
		for timing := range 20 {
			link.unplug()
			for _, text := range []string{"message 1", "edit 1", "edit 2", "message 2"} {
				if strings.HasPrefix(text, "edit") {
					go s.QueueChange("tea").Apply(t.Context(), func(ctx context.Context) error { return s.Edit(ctx, "tea", seq, text) })
				} else {
					_, err = s.Post("tea", text)
					o.must(err)
				}
				time.Sleep(time.Duration(timing) * 37 * time.Millisecond)
			}
			link.repair()
			want := []string{"message 1", "edit 1", "changed", "edit 2", "changed", "message 2"}
			var got []string
			for len(got) < len(want) {
				switch e := (<-s.Events()).(type) {
				case client.Message:
					fact, _ := e.Fields.Fact()
					got = append(got, cmp.Or(fact.Value, e.Content))
				case client.Changed:
					o.must(e.Err)
					got = append(got, "changed")
				}
			}
			if !slices.Equal(got, want) {
				t.Errorf("timing %d: got %q, want %q", timing, got, want)
			}
		}
	})
}

func TestInvitationRevealsNoHead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startBubbleCluster(t)
		o := newOffice(t, c.router, c.secret, c.network.Host().Dial)
		responses := make(chan string, 1)
		dial := withLateRecords(c.network.Host().Dial, func(line string) string {
			responses <- line
			return line
		})
		_, err := query.PersonalFacts(t.Context(), o.sessions["bob"])
		o.must(err)
		o.post(randomUserName, "@bob", "hello")
		s, err := client.Connect(t.Context(), client.Options{Routers: []string{c.router}, Dial: dial, User: randomUserName, Key: o.key})
		o.must(err)
		defer s.Close()
		o.must(s.Invite(t.Context(), "bob", comms.Conversation(randomUserName, "bob")))
		if got := <-responses; strings.Contains(got, "head") {
			t.Errorf("got %s, want no head of bob's personal room", got)
		}
	})
}
