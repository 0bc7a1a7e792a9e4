package shard

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// TestHistoryBurstDoesNotDisconnectRouter requests pages faster than the router reads them. The connection must
// survive, because all relayed users share it.
func TestHistoryBurstDoesNotDisconnectRouter(t *testing.T) {
	const messages, asked = 40, 60
	addr, _ := serve(t)
	bob := login(t, addr, "bob")
	bob.join("go", nil)
	for i := range messages {
		id := fmt.Sprint("x.", i)
		bob.send(comms.SendMessage{Room: "go", ID: id, Content: strings.Repeat("x", comms.MaxContent)})
		bob.awaitMessages(id)
	}
	router := loginRouter(t, addr, "r1")
	if err := router.nc.(*net.TCPConn).SetReadBuffer(64 << 10); err != nil { // so that the kernel buffers few pages
		t.Fatal(err)
	}
	var questions []byte
	for i := range asked {
		q := comms.History{Room: "go", From: 1, Limit: messages, Tag: fmt.Sprint("page-", i)}
		questions = comms.AppendCommandFor(questions, q, comms.Person{User: fmt.Sprint("ada-", i)}, "")
	}
	if err := router.conn.WriteLines(questions); err != nil {
		t.Fatal(err)
	}
	await(t, "most pages wait for the router", func() bool { return goroutinesIn("(*session).awaitPageTurn") > asked/2 })
	for range asked {
		if page, ok := router.next().(comms.HistoryPage); !ok || len(page.Records) == 0 {
			t.Fatalf("got %.200v", page)
		}
	}
}

// readHookLog, while armed, calls afterRead after each read and before returning the records.
type readHookLog struct {
	roomlog.Log
	armed     atomic.Bool
	afterRead func() // may itself read the log
}

func (l *readHookLog) Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	defer l.delay()
	return l.Log.Read(ctx, partition, room, from, limit, maxBytes)
}

func (l *readHookLog) ReadBack(ctx context.Context, partition int, room string, before uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	defer l.delay()
	return l.Log.ReadBack(ctx, partition, room, before, limit, maxBytes)
}

func (l *readHookLog) delay() {
	if l.armed.CompareAndSwap(true, false) {
		l.afterRead()
		l.armed.Store(true)
	}
}

// TestRequestsSucceedDuringContinuousEdits has a bot edit a message during every log read. Requests must succeed at
// the first attempt and return the current text.
func TestRequestsSucceedDuringContinuousEdits(t *testing.T) {
	log, edits := &readHookLog{Log: memlog.NewStore().Open()}, 0
	addr := serveOn(t, log)
	makeOwners(t, addr, "bot")
	operator, bot, eve := loginOperator(t, addr), loginAccount(t, addr, "bot"), login(t, addr, "eve")
	bot.join("go", nil)
	secret, tea, spam := bot.post("b1", "a password"), bot.post("b2", "tea"), bot.post("b3", "spam")
	edit := func() {
		edits++
		if code := bot.change(comms.ChangeOf(tea, fmt.Sprint("tea ", edits))); code != "" {
			t.Error(code)
		}
	}
	edit()
	if code := bot.errorCode(comms.LeaveRoom{Room: "go"}); code != "" { // otherwise its session also reads the log
		t.Fatal(code)
	}
	log.afterRead = func() {
		edit()
		if code := bot.change(comms.ChangeOf(secret, "")); code != "" {
			t.Error(code)
		}
	}
	log.armed.Store(true)
	var got []string
	for _, r := range eve.history(comms.History{Room: "go", Before: spam + 2, Limit: 9}).Records {
		got = append(got, lineOf(r))
	}
	want := []string{
		`made bot an owner of the room [role.bot to "owner"]`, "(deleted) deleted", "tea 2 edited", "spam", `edited #3 [m.3 to "tea 2"]`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if code := operator.change(comms.DeletionOf(tea, spam)); code != "" || edits > 4 {
		t.Errorf("after %d edits, the deletion is answered %q", edits, code)
	}
	log.armed.Store(false)
	if got := eve.page(); got[2] != "(deleted) deleted" || got[3] != "(deleted) deleted" {
		t.Errorf("got %q", got)
	}
}

// TestDuplicateFoundDuringMoveIsRejected expects an error, because the next owner may have deleted the message.
func TestDuplicateFoundDuringMoveIsRejected(t *testing.T) {
	log := &lateReadLog{gatedReadLog{Log: memlog.NewStore().Open(), begun: make(chan struct{}), proceed: make(chan struct{})}}
	server := serverOn(t, log, noTimeouts)
	addr := server.opts.Listener.Addr().String()
	before, ada := loginAccount(t, addr, "ada"), loginAccount(t, addr, "ada")
	before.join("go", nil)
	seq := before.post("a1", "a word")
	before.overflowDedupWindow()
	if code := before.change(comms.ChangeOf(seq, "a password")); code != "" {
		t.Fatal(code)
	}
	ada.join("go", nil)
	log.held.Store(true)
	ada.send(comms.SendMessage{Room: "go", ID: "a1", Content: "a word", Again: true})
	<-log.begun // the shard scans the log for the message
	log.proceed <- struct{}{}
	<-log.begun // the shard reads the message that it found
	log.held.Store(false)
	depose(t, server, membership.Partition("go"), roomlog.Release{})
	if code := loginAccount(t, addr, "ada").change(comms.ChangeOf(seq, "")); code != "" {
		t.Fatal(code)
	}
	log.proceed <- struct{}{}
	for {
		switch e := ada.next().(type) {
		case comms.UserMessage:
			t.Fatalf("got %+v", e)
		case comms.Error:
			if e.ID == "a1" {
				return
			}
		}
	}
}
