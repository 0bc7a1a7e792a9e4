package command

import (
	"cmp"
	"fmt"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// runReplies lists the replies to the message with the given number, or to the selected message.
func runReplies(p Program, line syntax.Parsed) bool {
	seq, ok := messageNumber(line.Args, p.State().Chosen)
	if !ok || seq == 0 {
		p.Say("usage: /replies #NUMBER, or select a message first")
		return false
	}
	return p.Search(fmt.Sprintf("replies:%d", seq), false)
}

// runThread opens the thread of the given message, or else of the selected one, or else of the newest reply.
// With a text after the number, it replies in the thread instead.
func runThread(p Program, line syntax.Parsed) bool {
	if seq, text := syntax.CutNumber(line.Args); seq != 0 && !comms.IsBlank(text) {
		return replyInThread(p, seq, text)
	}
	r := p.State().Current()
	seq, ok := messageNumber(line.Args, cmp.Or(p.State().Chosen, p.State().NewestReply()))
	if !ok || seq == 0 {
		p.Say("usage: /thread #NUMBER, or select a message first")
		return false
	}
	if seq > r.Last {
		p.Say("the newest message in %s is #%d", p.State().Label(r.Name), r.Last)
		return false
	}
	p.EnterThread(seq)
	return true
}

// replyInThread posts text in the thread that contains a message, and not in the room.
func replyInThread(p Program, seq uint64, text string) bool {
	s := p.State()
	to, ok := s.AddressOf(s.Current(), s.Current().RootOf(comms.Answer{Seq: seq}).Seq)
	if !ok {
		p.Say("not sent: message %d is not loaded; /thread #%d shows its thread", seq, seq)
		return false
	}
	return p.Post(s.AsThreadReply(newMessage(s.Active, text), to))
}

// runAlso posts a reply in the open thread that the room displays too.
func runAlso(s Program, text string) bool {
	if s.State().Current().Thread.Root == 0 || comms.IsBlank(text) {
		s.Say("usage: /also TEXT, in an open thread")
		return false
	}
	thread, ok := threadAddress(s)
	return ok && s.Post(state.AsReply(newMessage(s.State().Active, text), thread))
}

// runFollow returns the handler of /follow or /unfollow, for the thread of the given message, or else of the selected
// one, or else the open thread.
func runFollow(follows bool) func(Program, string) bool {
	return func(s Program, args string) bool {
		r := s.State().Current()
		seq, ok := messageNumber(args, cmp.Or(s.State().Chosen, r.Thread.Root))
		_, isLoaded := r.MessageOf(seq)
		switch {
		case r.IsDirect():
			s.Say("every message in a conversation notifies you; /notify none mutes it")
		case !ok || seq == 0 || !isLoaded && seq != r.Thread.Root:
			s.Say("open a thread or select a message first%s", s.State().Advice(", or give a loaded message's number, such as #1234", ""))
		default:
			return s.Follow(r.RootOf(comms.Answer{Seq: seq}).Seq, follows)
		}
		return false
	}
}

// threadAddress returns what a message in the open thread replies to, or the zero Answer if no thread is open.
func threadAddress(p Program) (to comms.Answer, ok bool) {
	r := p.State().Current()
	to, ok = p.State().ThreadAddress(r)
	if !ok && r.Thread.Root != 0 {
		p.Say("not sent: the thread's first message is not loaded")
		return to, false
	}
	return to, true
}

// postTyped posts a message that was typed without a command: in the open thread, if there is one.
func postTyped(p Program, message client.Pending) bool {
	thread, ok := threadAddress(p)
	if !comms.IsBlank(message.Content) {
		message = p.State().AsThreadReply(message, thread)
	}
	return ok && p.Post(message)
}

// runLink shows the permalink of the given message, or else of the selected one, or else of the open thread.
func runLink(s Program, args string) bool {
	r := s.State().Current()
	seq, ok := messageNumber(args, cmp.Or(s.State().Chosen, r.Thread.Root))
	if !ok || seq == 0 || seq > r.Last {
		s.Say("usage: /link #NUMBER, or select a message first")
		return false
	}
	if !s.Has(syntax.NeedsSession, "") {
		s.Say("/link requires a connection; try again after reconnecting")
		return false
	}
	s.Link(seq)
	return true
}
