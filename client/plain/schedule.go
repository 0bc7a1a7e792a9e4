package plain

import (
	"context"
	"errors"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/command"
	"positivity-exchange/client/state/pending"
)

// Schedule runs /schedule. A failure makes a script exit with an error, like a message that was not sent.
func (p *lineClient) Schedule(args string) bool {
	p.withZone(func() {
		sc := chat.Scheduler{State: p.State(), Zone: p.location(), Clock: "15:04", Effects: &p.effects, Join: p.joinNotes}
		sc.ID, sc.IsNew = p.ids.Next(), true
		line, err := sc.Parse(args)
		if err == nil {
			p.runSchedule(sc, args, line)
			return
		}
		p.failSchedule(err)
		if errors.Is(err, command.ErrScheduleUsage) { // The next line may be its text, which must not be posted now.
			p.loseDestination()
		}
	})
	return true
}

// runSchedule starts the request of a line. Only a script waits for its end.
func (p *lineClient) runSchedule(sc chat.Scheduler, args string, line command.ScheduleLine) {
	var lines command.Lines
	run := func(ctx context.Context) (err error) {
		lines, err = sc.Request(line)(ctx, p.Session)
		return err
	}
	show := func(err error) {
		if err == nil {
			for _, text := range lines(p.st) {
				p.Tell(text)
			}
		} else if p.Script { // Otherwise addAction prints the error.
			p.failSchedule(err)
		}
	}
	if !p.Script {
		action := sc.Action(args, line)
		if line.Action == command.ScheduleNew {
			p.written.Set(pending.Written{Action: action})
		}
		p.addAction(action, chat.Job{Run: run, Then: show})
		return
	}
	p.request(func(ctx context.Context) func() {
		err := run(ctx)
		return func() { show(err) }
	})
}

func (p *lineClient) failSchedule(err error) {
	p.failed = p.failed || p.Script
	p.Tell(chat.ErrorText(err))
}

func (p *lineClient) joinNotes(room string) {
	if r := p.st.Room(room); r == nil || !(r.In() || r.Joining) {
		p.st = p.st.WithMembers(room, []string{p.st.User})
		p.joinListedRoom(room, nil)
	}
}
