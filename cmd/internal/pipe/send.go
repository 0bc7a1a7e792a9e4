package pipe

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/follow"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/query"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

// maxInFlight is the maximum number of unacknowledged messages in px send.
const maxInFlight = 256

// SendOptions configures Send. Room, Notices and the three functions are required.
type SendOptions struct {
	Room       string
	Text       string        // the message; empty: send the lines of Input
	Input      io.Reader     // may still be read after Send has returned, because a read cannot be cancelled
	Whole      bool          // send all of Input as one message
	Markdown   bool          // clients format Input as they format Text; otherwise they display it literally
	File       *File         // a file to share instead of Input; Text, if any, follows it
	ID         string        // ID of the first message, from which the others are derived; empty: generate IDs
	ReplyTo    uint64        // sequence number of the message that the first one replies to; 0: none
	ReplyTime  int64         // the Time that message ReplyTo must have; 0: any
	InThread   bool          // all messages reply to ReplyTo, and are displayed only in its thread
	Here       bool          // an @here in the first message notifies the room, which may reject the message
	Everyone   bool          // like Here, for @channel and @everyone
	Timeout    time.Duration // limits the whole run; 0: no limit
	NoTempFile bool          // buffer Input in memory only

	SkipRejected    bool // report a permanent rejection to Notices instead of failing
	WarnOfOutsiders bool // report to Notices if external users read the room

	Notices    io.Writer                  // receives notices about connection outages and unsent lines
	WaitNotice func() *time.Timer         // called before joining; Send stops the timer afterwards
	BeforeRead func()                     // called after joining, if Input is going to be read
	Stored     func(client.Message) error // called for each acknowledged message; an error ends the run
}

// skips reports whether SkipRejected applies to err. A rejected login concerns all rooms, so it remains a failure.
func (opts SendOptions) skips(err error) bool {
	refused, isRefused := errors.AsType[*client.RefusedError](err)
	_, isLogin := errors.AsType[*client.LoginError](err)
	return opts.SkipRejected && isRefused && !isLogin && refused.Retry == 0 && !comms.Retryable(refused.Code)
}

// Send opens a session with connect, joins a room, and posts the text or the input. It returns once each message is
// acknowledged or rejected. If parent is cancelled, it reports what is stored and returns service.ErrInterrupted.
func Send(parent context.Context, connect func(context.Context) (*client.Session, error), opts SendOptions) (err error) {
	defer func() {
		if opts.skips(err) {
			fmt.Fprintln(opts.Notices, "px: skipped:", markup.Clean(err.Error()))
			err = nil
		}
	}()
	ctx, giveUp := context.WithCancelCause(parent)
	defer giveUp(nil)
	if opts.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, opts.Timeout)
		defer cancel()
	}
	s, err := connect(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	acks, refusals := make(chan client.Message, maxInFlight), make(chan client.SendFailed, maxInFlight)
	go func() {
		defer contain.Guard(ctx)
		watchSession(s, opts.Notices, acks, refusals, giveUp)
	}()
	notice := opts.WaitNotice()
	err = s.Join(ctx, opts.Room, nil)
	if err == nil && len(comms.RoomPeople(opts.Room)) == 2 { // The other user's clients do not list the conversation otherwise.
		var findable sync.WaitGroup
		findable.Go(func() { follow.KeepFindable(ctx, s, opts.Room) })
		err = s.Invite(ctx, comms.RoomTitle(opts.Room, s.User()), opts.Room)
		findable.Wait()
	}
	if err == nil && opts.WarnOfOutsiders && comms.IsPrivate(opts.Room) {
		warnOfOutsiders(ctx, s, opts)
	}
	var to comms.Answer
	if err == nil {
		to, err = replyTarget(ctx, s, opts.Room, opts.ReplyTo)
	}
	notice.Stop()
	if err != nil {
		switch {
		case parent.Err() != nil:
			fmt.Fprintln(opts.Notices, "px: interrupted: nothing was sent")
			return service.ErrInterrupted
		case errors.Is(context.Cause(ctx), client.ErrAnotherCluster):
			return fmt.Errorf("%w: nothing was sent", context.Cause(ctx))
		case ctx.Err() != nil:
			nothing := fmt.Errorf("cannot join #%s within %s: nothing was sent", opts.Room, opts.Timeout)
			if refused, ok := errors.AsType[*client.RefusedError](err); ok {
				return fmt.Errorf("%w: %w", nothing, refused)
			}
			return nothing
		}
		return err
	}
	run := &sender{opts: opts, parent: parent, ctx: ctx, session: s, text: opts.Text, replyTo: to, posted: map[string]int{}}
	if opts.File != nil {
		return run.sendFile(acks, refusals)
	}
	return run.run(acks, refusals)
}

// replyTarget returns the reference for a reply to message seq. If seq is 0, it returns the zero value.
func replyTarget(ctx context.Context, s *client.Session, room string, seq uint64) (to comms.Answer, err error) {
	if seq == 0 {
		return to, nil
	}
	target, err := query.Record(ctx, s, room, seq)
	if errors.Is(err, query.ErrNoMessage) {
		err = &client.RefusedError{Code: comms.CodeBadRange, Message: fmt.Sprintf("#%s has no message %d to reply to", room, seq)}
	}
	return comms.Answer{User: target.User, Seq: seq}, err
}

// watchSession forwards the results of posts to acks and refusals, and reports outages, until the session is closed.
// It calls giveUp if the session cannot recover.
func watchSession(s *client.Session, notices io.Writer, acks chan<- client.Message, refusals chan<- client.SendFailed, giveUp context.CancelCauseFunc) {
	var outage textio.Outage
	var refused error // error with which the routers have rejected the user's login; nil if none
	for {
		select {
		case <-outage.Due:
			printOutage(notices, &outage)
		case e, ok := <-s.Events():
			if !ok {
				return
			}
			switch e := e.(type) {
			case client.Message:
				if e.Mine {
					acks <- e
				}
			case client.SendFailed:
				refusals <- e
			case client.Left: // The session has left the room, after reporting all unstored messages as failed.
				if refused != nil {
					giveUp(refused)
				}
			default:
				if err := fatalSessionError(e); errors.Is(err, client.ErrAnotherCluster) {
					giveUp(err)
				} else if err != nil {
					refused = err
				}
				recordOutage(notices, &outage, e)
			}
		}
	}
}

// warnOfOutsiders prints the notice that a chat client shows at the room's input, if there is one.
func warnOfOutsiders(ctx context.Context, s *client.Session, opts SendOptions) {
	response, err := s.RoomFacts(ctx, opts.Room)
	if err != nil { // The message must not fail only because standard error is a terminal.
		fmt.Fprintln(opts.Notices, "px: cannot check whether external users read this room:", err)
		return
	}
	room := &state.Room{Name: opts.Room, Settings: state.Settings{Audience: response.Audience}}
	if notice := (state.State{User: s.User()}).ExternalNotice(room); notice != "" {
		fmt.Fprintln(opts.Notices, "px:", notice)
	}
}
