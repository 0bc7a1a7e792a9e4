package systemtest

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/parts"
	"positivity-exchange/comms"
)

// TestIdempotencyKeyOutlivesRecordsRoutersAndShards also covers a message in several parts, and doubled slashes.
func TestIdempotencyKeyOutlivesRecordsRoutersAndShards(t *testing.T) {
	t.Parallel()
	c := startWebhookCluster(t, 2, 1)
	log := strings.Repeat("compiling another file of the project\n", 1500) + "error: cannot link"
	want := append([]string{"build 7 is done"}, parts.Cut(log)...)
	deliver := func(when string) {
		t.Helper()
		for i, text := range []string{want[0], log} {
			if status, answer := post(t, c.routers[0].addr("hooks")+"//hook//"+c.token, text, "Idempotency-Key", fmt.Sprint(i)); status != 200 || answer != "ok" {
				t.Fatalf("%s: got %d %q", when, status, answer)
			}
		}
		if got := c.messages(); !slices.Equal(got, want) {
			t.Fatalf("%s: got %.30q, want %.30q", when, got, want)
		}
	}
	deliver("first delivery")
	writer := connectTo(t, "writer", c.routers[0].addr("client"))
	if err := writer.Join(testContext(t), c.room, nil); err != nil {
		t.Fatal(err)
	}
	for i := range 2500 {
		if _, err := writer.Post(c.room, fmt.Sprint(i)); err != nil {
			t.Fatal(err)
		}
	}
	awaitEvent(t, writer, func(m client.Message) bool { return m.Content == "2499" })
	deliver("after 2,500 records")

	owner := ownerOf(t, c.routers[0], c.room)
	c.shards[slices.Index([]string{"s1", "s2"}, owner)].kill()
	c.routers[0].kill()
	c.routers[0] = startWebhookRouter(t, c.dir, "127.0.0.1:0")
	deliver("through a new router and shard")
	if status, answer := post(t, c.url(0), "build 8 is done", "Idempotency-Key", "0"); status != 403 {
		t.Errorf("the same key with another text: got %d %q, want 403", status, answer)
	}
}

// openStream follows a room as server-sent events.
func openStream(t *testing.T, url, token, lastID string) *bufio.Reader {
	t.Helper()
	req, err := http.NewRequestWithContext(testContext(t), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Accept", "text/event-stream")
	req.Header.Set("Last-Event-ID", lastID)
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil || res.StatusCode != http.StatusOK {
		t.Fatal(res, err)
	}
	t.Cleanup(func() { res.Body.Close() })
	return bufio.NewReader(res.Body)
}

// readUntil reads a stream until a line contains a text, or the stream ends.
func readUntil(t *testing.T, stream *bufio.Reader, text string) (read string, found bool) {
	t.Helper()
	for {
		line, err := stream.ReadString('\n')
		if read += line; strings.Contains(line, text) || err == io.EOF {
			return read, err == nil
		} else if err != nil {
			t.Fatalf("the stream has neither %q nor an end: %v", text, err)
		}
	}
}

func TestEventStreamStartsWithItsPosition(t *testing.T) {
	c := useSharedCluster(t, "sse-start")
	t.Parallel()
	url := c.nodes[2].addr("hooks") + "/rooms/sse-start"
	for _, text := range []string{"missed in an empty room", "missed later"} {
		first, _ := readUntil(t, openStream(t, url, "", ""), "data: ")
		lines := strings.Split(first, "\n")
		if len(lines) != 4 || lines[0] != "event: start" || !strings.HasPrefix(lines[1], "id: ") {
			t.Fatalf("the first event is %q", first)
		}
		if _, errs, code := px("send", "--router", c.router, "--room", "sse-start", text); code != 0 {
			t.Fatal(errs)
		}
		if read, _ := readUntil(t, openStream(t, url, "", strings.TrimPrefix(lines[1], "id: ")), `"kind":"message"`); !strings.Contains(read, text) {
			t.Errorf("after reconnecting: got %q, want %q", read, text)
		}
	}
}

// TestHTTPStreamEndsWithItsAccess posts at once after each loss of access, before any node polls the accounts.
func TestHTTPStreamEndsWithItsAccess(t *testing.T) {
	c := useSharedCluster(t)
	t.Parallel()
	web := c.nodes[2].addr("hooks")
	owner := registerUsers(t, c.router, "streamowner")["streamowner"]
	for i, command := range []string{
		"room ROOM ban USER", "room ROOM ban USER 1h", "room ROOM close", "user block USER", "user delete USER", "device remove USER READER",
		"private room ROOM ban USER", "private room ROOM reset USER", "private room ROOM close", "private user block USER", "private user delete USER", "private device remove USER READER",
	} {
		t.Run(command, func(t *testing.T) {
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			user, room := fmt.Sprint("streamer", string(rune('m'+i))), fmt.Sprint("streamed", i)
			reader, device := registerUsers(t, c.router, user)[user], "reader-"+room
			command, private := strings.CutPrefix(command, "private ")
			if private {
				room, device = comms.NewPrivateRoom(room), "reader-private"
			}
			must(owner.Create(testContext(t), room, ""))
			must(owner.SetFact(testContext(t), room, comms.Fact{Key: comms.FactRole + user, Value: comms.RoleMember}))
			must(owner.Join(testContext(t), room, nil))
			hook, err := reader.NewHook(testContext(t), user, room, true)
			must(err)
			stream := openStream(t, web+"/rooms/"+room, hook.Secret, "")
			var others []*bufio.Reader
			if !private {
				own, err := owner.NewHook(testContext(t), owner.User(), room, true)
				must(err)
				others = append(others, openStream(t, web+"/rooms/"+room, "", ""), openStream(t, web+"/rooms/"+room, own.Secret, ""))
			}
			_, err = owner.Send(testContext(t), room, "allowed")
			must(err)
			if read, found := readUntil(t, stream, "allowed"); !found {
				t.Fatalf("the stream ended early: %s", read)
			}

			args := strings.Fields(strings.NewReplacer("ROOM", room, "USER", user, "READER", device).Replace(command))
			if _, errs, code := px(slices.Concat(args[:1], []string{"--router", c.router, "--data", c.dir}, args[1:])...); code != 0 {
				t.Fatal(errs)
			}
			closed := strings.HasSuffix(command, "close")
			if !closed {
				_, err = owner.Send(testContext(t), room, "forbidden")
				must(err)
			}
			if read, found := readUntil(t, stream, "forbidden"); found {
				t.Errorf("the stream goes on: %s", read)
			}
			for _, other := range others {
				if read, found := readUntil(t, other, "forbidden"); found == closed {
					t.Errorf("another reader got: %s", read)
				}
			}
		})
	}
}
