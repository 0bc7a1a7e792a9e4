package systemtest

import (
	"bytes"
	"os/exec"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/cmd/test/released"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// releasedReader is a program for the SDK of the newest release. It prints a room's messages and every reconnect, until it
// receives "the end".
const releasedReader = `package main

import (
	"context"
	"fmt"
	"os"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func main() {
	session, err := client.Connect(context.Background(), client.Options{Routers: os.Args[1:2], User: "reader"})
	if err != nil {
		panic(err)
	}
	go func() {
		if err := session.Join(context.Background(), os.Args[2], &comms.Position{}); err != nil {
			panic(err)
		}
	}()
	for event := range session.Events() {
		switch event := event.(type) {
		case client.Message:
			fmt.Println(event.Kind, event.Seq, event.Content)
			if event.Content == "the end" {
				return
			}
		case client.RoomLink:
			if event.State == client.LinkReconnecting {
				fmt.Println("joins again:", event.Err)
			}
		}
	}
}
`

// appendOffline stores records in one room of a stopped cluster.
func appendOffline(t testing.TB, dir string, records ...roomlog.Record) {
	t.Helper()
	log, err := sqlitelog.Open(dir, sqlitelog.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	partition := membership.Partition(records[0].Room)
	before, err := log.Owner(t.Context(), partition)
	if err != nil {
		t.Fatal(err)
	}
	owner, err := log.Acquire(t.Context(), partition, before, roomlog.Owner{Name: "newer", Boot: "newer"})
	if err != nil {
		t.Fatal(err)
	}
	head, _, err := log.Head(t.Context(), partition, records[0].Room)
	if err != nil {
		t.Fatal(err)
	}
	for i := range records {
		records[i].Seq = head.Seq + 1 + uint64(i)
	}
	if err := log.Append(t.Context(), partition, owner.Epoch, records); err != nil {
		t.Fatal(err)
	}
	if err := log.Release(t.Context(), partition, owner.Epoch, roomlog.Release{}); err != nil {
		t.Fatal(err)
	}
}

// TestLongReleasedProgramsReadNewKindsOfRecord stores a record of a kind that only this test knows. Programs get
// its text and its fields, and continue.
func TestLongReleasedProgramsReadNewKindsOfRecord(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	reader := released.Build(t, releasedReader)
	dir := t.TempDir()
	shard := startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	send := func(text string) {
		t.Helper()
		if _, errs, code := px("send", "--router", router, "--room", "go", text); code != 0 {
			t.Fatal(errs)
		}
	}
	send("before")
	shard.kill()
	appendOffline(t, dir, roomlog.Record{
		Room: "go", Kind: 200, User: "ada", ID: "poll.1", Time: 1,
		Content: comms.JoinContent("asks: lunch?", comms.Fields("").With("kind", "poll")),
	})
	startShard(t, dir, "s2")
	send("after")

	old := exec.Command(reader, router, "go")
	var out bytes.Buffer
	old.Stdout, old.Stderr = &out, &out
	if err := old.Start(); err != nil {
		t.Fatal(err)
	}
	send("the end")
	if err := old.Wait(); err != nil {
		t.Errorf("the released program: %v", err)
	}
	if got, want := out.String(), "message 1 before\nmessage 2 asks: lunch?\nmessage 3 after\nmessage 4 the end\n"; got != want {
		t.Errorf("the released program printed\n%swant\n%s", got, want)
	}

	session := connectTo(t, "bob", router)
	go session.Join(t.Context(), "go", &comms.Position{}) //nolint:errcheck // a failure shows as a missing event
	for event := range session.Events() {
		m, ok := event.(client.Message)
		if !ok || m.Seq < 2 {
			continue
		}
		if m.Content != "asks: lunch?" || m.Fields.Text("kind") != "poll" || strings.Contains(string(m.Fields), `"c"`) {
			t.Errorf("the record of a new kind came as %+v", m)
		}
		break
	}
}
