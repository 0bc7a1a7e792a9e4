package shard

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
	"positivity-exchange/shard/stored"
)

// newAdditionRig returns a private server whose requests to add a user are lost, and appear in lost.
func newAdditionRig(t *testing.T) (rig *pushRig, lost chan comms.Call, deliver func(comms.Call)) {
	var send func(context.Context, comms.Call) error
	lost = make(chan comms.Call, 10)
	rig = newPushRig(t, func(opts *Options) {
		send = opts.SendPush
		opts.SendPush = func(ctx context.Context, call comms.Call) error {
			if !call.Add {
				return send(ctx, call)
			}
			lost <- call
			return nil
		}
	})
	rig.server.opts.Accounts.SetPrivateByDefault(true)
	return rig, lost, func(call comms.Call) {
		t.Helper()
		if err := send(t.Context(), call); err != nil {
			t.Fatal(err)
		}
	}
}

// expectEntry checks the entry for #go in the room list of cy.
func (rig *pushRig) expectEntry(want string) {
	rig.t.Helper()
	facts, err := stored.Facts(rig.t.Context(), rig.server.opts.Log, comms.PersonalRoom("cy"))
	if got := facts.Set["joined.go"]; err != nil || got != want {
		rig.t.Errorf("the entry is %q (%v), want %q", got, err, want)
	}
}

func TestEarliestMentionAddsAndLaterLeaveStays(t *testing.T) {
	t.Parallel()
	rig, lost, deliver := newAdditionRig(t)
	var calls []comms.Call
	for range 2 {
		rig.post("ada", comms.SendMessage{Content: "@cy look"})
		calls = append(calls, awaitPush(t, lost))
	}
	for _, i := range []int{1, 0, 1} {
		deliver(calls[i])
	}
	rig.expectEntry(fmt.Sprint("1:", calls[0].Seq-1))

	rig.must(loginAccount(t, rig.addr, "cy"), comms.SetFact{Room: comms.PersonalRoom("cy"), Key: "joined.go", Value: "left"})
	deliver(calls[1])
	rig.expectEntry("left")

	calls[1].Time += comms.ClockSkew.Milliseconds() // a mention after the user has left
	deliver(calls[1])
	rig.expectEntry(fmt.Sprint("2:", calls[1].Seq-1))
}

func TestMentionAddsAUserWhoIsPresentWithoutTheRoomInHerList(t *testing.T) {
	t.Parallel()
	rig, lost, deliver := newAdditionRig(t)
	loginAccount(t, rig.addr, "cy").join("go", nil) // as px tail does
	seq := rig.post("ada", comms.SendMessage{Content: "@cy look"})
	deliver(awaitPush(t, lost))
	rig.expectEntry(fmt.Sprint("1:", seq-1))
}

// TestDirectMessageInvitesWithoutTheSendersHelp covers a sender that quits as soon as its message is stored.
func TestDirectMessageInvitesWithoutTheSendersHelp(t *testing.T) {
	t.Parallel()
	rig, lost, deliver := newAdditionRig(t)
	ada := loginAccount(t, rig.addr, "ada")
	ada.join("ada+cy", nil)
	ada.send(comms.SendMessage{Room: "ada+cy", ID: "first", Content: "hello"})
	deliver(awaitPush(t, lost))
	facts, err := stored.Facts(t.Context(), rig.server.opts.Log, comms.PersonalRoom("cy"))
	if got := facts.Set[comms.FactInvited+"ada+cy"]; err != nil || got != "ada" {
		t.Errorf("got the inviter %q and %v, want ada", got, err)
	}
}

func TestNewOwnerRepeatsAdditionsByMessagesAndEdits(t *testing.T) {
	t.Parallel()
	rig, lost, _ := newAdditionRig(t)
	seq := rig.post("ada", comms.SendMessage{Content: "look at `@cy`"})
	edit := comms.ChangeOf(seq, "@cy look")
	rig.must(loginAccount(t, rig.addr, "ada"), comms.SetFact{Room: "go", Key: edit.Key, Value: edit.Value})
	if got := awaitPush(t, lost); got.User != "cy" || got.Seq != seq+1 {
		t.Fatalf("got %+v, want a request for cy from the edit on", got)
	}

	depose(t, rig.server, membership.Partition("go"), roomlog.Release{})
	loginAccount(t, rig.addr, "ada").join("go", nil)
	if first, second := awaitPush(t, lost), awaitPush(t, lost); first.Seq+second.Seq != 2*seq+1 {
		t.Errorf("got %+v and %+v, want requests for the message and its edit", first, second)
	}
}

func TestFirstMentionOfBotIsRepeatedWithoutAnyClient(t *testing.T) {
	t.Parallel()
	store, lost := memlog.NewStore(), make(chan comms.Call, 10)
	log, id := store.Open(), membership.Partition("idle")
	crashed, err := log.Acquire(t.Context(), id, roomlog.Owner{}, roomlog.Owner{Name: "s0", Boot: "gone"})
	err = errors.Join(err, log.Append(t.Context(), id, crashed.Epoch, []roomlog.Record{
		{Room: "idle", Kind: roomlog.KindCreated},
		{Room: "idle", Seq: 1, Kind: roomlog.KindMessage, User: "eve", ID: "a", Time: time.Now().UnixMilli(), Content: "@helpbot hi"},
	}), log.Release(t.Context(), id, crashed.Epoch, roomlog.Release{}))
	if err != nil {
		t.Fatal(err)
	}
	opts := optionsOn(t, store.Open())
	opts.SendPush = func(_ context.Context, call comms.Call) error {
		lost <- call
		return nil
	}
	run(t, opts, func(s *Server) { s.timing.indexDelay = 0 })
	addr := opts.Listener.Addr().String()
	registerAccounts(t, addr, "ada")
	add := comms.ChangeName{User: "helpbot", By: "ada", Key: accountKey("ada"), Do: comms.AddBot, Value: accountKey("helpbot")}
	(&pushRig{t: t}).must(loginRouter(t, addr, "r1"), add)
	if got := awaitPush(t, lost); got.User != "helpbot" {
		t.Errorf("got %+v, want a request for helpbot", got)
	}
}
