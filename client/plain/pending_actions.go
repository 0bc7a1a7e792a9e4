package plain

import (
	"cmp"
	"errors"
	"slices"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

// An interactive user must be able to delete a message while others wait. This file passes her lines through chat.Queue,
// and prints what waits. A script's lines stay sequential.

func (p *lineClient) initQueue() {
	session := func() *client.Session { return p.Session }
	fail := func(e client.SendFailed) { p.apply(e) }
	p.queue = chat.NewQueue(&p.st, &p.effects, chat.QueueClient{Session: session, Fail: fail})
	p.ids = comms.NewIDSource()
}

func (p *lineClient) hasWork() bool { return p.st.HasPending() || len(p.st.Pending.Actions()) > 0 }

// submit posts a record, or queues it if it has to wait.
func (p *lineClient) submit(record client.Pending) (err error) {
	if r := p.st.Room(record.Room); p.Script || r == nil || !r.In() || !p.st.MustQueue(record.Room) {
		if record.ID, err = p.Session.PostRecord(record); err == nil {
			p.st = p.st.Posted(record)
		}
		return err
	}
	record.ID = cmp.Or(record.ID, p.ids.Next())
	p.st = p.st.QueueNew(record)
	return nil
}

// applyToQueue reports whether an event concerns only the queue.
func (p *lineClient) applyToQueue(e client.Event) bool {
	if failed, ok := e.(client.SendFailed); ok && p.st.SlowModePause(failed) > 0 {
		p.Say("%s: your message waits, because %s", p.st.Label(failed.Room), p.st.Room(failed.Room).Slow)
	}
	return p.queue.Apply(e)
}

// addAction queues an action, and prints its failure.
func (p *lineClient) addAction(a *pending.Action, job chat.Job) {
	then := job.Then
	job.Then = func(err error) {
		if err != nil && !errors.Is(err, chat.ErrTakenBack) {
			p.Say("%s", chat.FailureText(a, err))
		}
		then(err)
	}
	if !p.st.IsReachable(a.Room) {
		p.Say("%s waits for the connection", a.Input.Line)
	}
	p.queue.Add(a, job)
}

func (p *lineClient) revise(change pending.Revision) {
	isRejected := !p.st.Current().IsSending(change.ID)
	switch notice, err := p.queue.Revise(p.st.Active, change); {
	case err != nil:
		p.Say("%v", err)
	case isRejected && change.Text != "":
		p.Say("not sent, because the message was rejected: %s", change.Text)
	default:
		p.Say("%s", cmp.Or(notice, "the waiting message is changed"))
	}
}

// park lets a change wait for its message, while later lines run.
func (p *lineClient) park(intent pending.Intent) {
	p.st.Pending.Park(p.st.Active, 0, intent)
	if intent.Lookup.Kind == pending.AwaitChangeable {
		p.st = p.st.AwaitChange(p.st.Active, intent.Lookup.Name)
		p.Say(state.IsOnItsWay)
	}
}

// step continues whatever an event or a line may have released.
func (p *lineClient) step() {
	for _, d := range p.st.Pending.Destinations() {
		if intent, active := d.Lines[0], p.st.Active; !p.st.Room(d.Room).Delays(intent.Lookup) {
			p.st.Pending.End(d)
			p.st.Active = d.Room
			p.pursue(p.resolver().Continue(intent, pending.Option{Line: intent.Line}))
			p.st.Active = active
		}
	}
	p.queue.Step()
	if p.leaving != "" && p.st.MayLeave(p.leaving) {
		p.leaveNow(p.leaving)
	}
}

// reportUnposted prints the messages that were waiting in a room before the user lost it. No session has had them, so no
// SendFailed event follows.
func (p *lineClient) reportUnposted(before state.State, room string) {
	lost, now := before.Room(room), p.st.Room(room)
	if lost == nil || (now != nil && len(now.Unposted()) > 0) { // They still wait if the user is rejoining.
		return
	}
	for _, message := range before.Unacknowledged(&state.Room{Name: room, Waiting: lost.Unposted()}) {
		p.failed = true
		p.Say("%s", message)
	}
}

// handOver runs at the exit. Line mode saves nothing, so it prints what an interruption leaves unfinished.
func (p *lineClient) handOver() {
	for _, r := range p.st.Rooms {
		p.queue.HandOver(r.Name)
	}
	unsent := p.st.Save().NotSent
	for _, r := range p.st.Rooms {
		unsent = append(unsent, p.st.Unacknowledged(r)...)
	}
	if p.busy && (pending.Intent{Typed: p.running}).HasText() {
		unsent = append(unsent, pending.NotSent{For: p.st.Label(p.st.Active), Line: p.running, Unsure: true})
	}
	if p.question.Options != nil {
		p.held = slices.Insert(p.held, 0, p.question.Typed)
	}
	if len(unsent) > 0 && !p.Script {
		p.Say("ending with unsent text:")
	}
	for _, one := range unsent {
		p.Say("%s", one)
	}
	for _, line := range p.held {
		p.Say("not sent: %s", line)
	}
	if slices.ContainsFunc(p.st.Rooms, p.st.LeavesToSlowMode) {
		p.Say("the server posts the messages that it has received when slow mode allows it")
	}
}
