package systemtest

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/comms"
	"positivity-exchange/comms/tlsconn"
	"positivity-exchange/membership"
)

// TestConnectionLimitReservesFilesForStorage fills a shard that has a low file limit. Further connections are rejected with a
// reason, and existing users can still open new rooms.
func TestConnectionLimitReservesFilesForStorage(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	limited := exec.Command("sh", "-c", `ulimit -n 256; exec "$0" "$@"`, pxBinary(), "shard", "--name", "s1", "--data", dir, "--gossip", "127.0.0.1:0")
	shard, err := launch(t, limited)
	if err != nil {
		t.Fatalf("%v\n%s", err, shard.log())
	}
	router := startRouter(t, dir).addr("client")
	ada := connectTo(t, "ada", router)
	drainEvents(ada)
	if err := ada.Join(t.Context(), "general", nil); err != nil {
		t.Fatal(err)
	}
	secret, _, err := membership.LoadSecret(dir, "", "")
	if err != nil {
		t.Fatal(err)
	}
	ticket, _ := comms.NewKeys(secret.Present).Issue(comms.AsClient, "bob", time.Now())
	come := func() (*comms.Conn, comms.Event) {
		nc, err := tlsconn.Dial(t.Context(), shard.addr("client"), nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { nc.Close() })
		conn := comms.NewClientConn(nc)
		conn.SetIdle(commandTimeout)
		if err := conn.WriteCommand(comms.Hello{Version: comms.Version, User: "bob", Ticket: ticket}); err != nil {
			t.Fatal(err)
		}
		e, err := conn.ReadEvent()
		if err != nil {
			t.Fatal(err)
		}
		return conn, e
	}
	var people []*comms.Conn
	refused := 0
	for range 300 {
		conn, e := come()
		if _, ok := e.(comms.Welcome); ok {
			people = append(people, conn)
			go answerPings(conn) // Otherwise the shard disconnects them after a minute.
			continue
		}
		refused++
		if e, ok := e.(comms.Error); !ok || e.Code != comms.CodeTooMany {
			t.Fatalf("refused with %+v", e)
		}
		if e, err := conn.ReadEvent(); e != comms.Event(comms.Goodbye{Reason: comms.CodeTooMany}) {
			t.Fatalf("after the refusal: %+v, %v", e, err)
		}
	}
	if len(people) < 32 || len(people) > 128 || refused < 100 {
		t.Errorf("of 300, %d were let in and %d refused", len(people), refused)
	}
	if n := strings.Count(shard.log(), "LimitNOFILE"); n != 1 {
		t.Errorf("the log has the advice %d times, want 1", n)
	}
	for i := range 10 {
		room := fmt.Sprint("new-", i)
		if err := ada.Create(t.Context(), room, ""); err != nil {
			t.Fatalf("%s: %v", room, err)
		}
		if err := ada.Join(t.Context(), room, nil); err != nil {
			t.Fatalf("%s: %v", room, err)
		}
		if _, err := ada.Send(t.Context(), room, "hi"); err != nil {
			t.Fatalf("%s: %v", room, err)
		}
	}
	// A client that waits for a full shard connects once there is capacity.
	eve := connectTo(t, "eve", router)
	drainEvents(eve)
	joined := make(chan error, 1)
	go func() { joined <- eve.Join(t.Context(), "general", nil) }()
	select {
	case err := <-joined:
		t.Fatalf("eve joined in a full shard: %v", err)
	case <-time.After(2 * time.Second):
	}
	for _, conn := range people[:len(people)/2] {
		conn.Close()
	}
	if err := <-joined; err != nil {
		t.Errorf("eve, after others had left: %v", err)
	}
	// Operators are exempt from the limit.
	if err := app.Drain(t.Context(), nil, shard.addr("client"), "s1", secret.Present, func(comms.DrainProgress) {}); err != nil {
		t.Errorf("drain: %v", err)
	}
}

// answerPings keeps an idle connection alive until it is closed.
func answerPings(conn *comms.Conn) {
	for {
		e, err := conn.ReadEvent()
		if ping, ok := e.(comms.PingEvent); ok {
			err = conn.WriteCommand(comms.Pong(ping))
		}
		if err != nil {
			return
		}
	}
}
