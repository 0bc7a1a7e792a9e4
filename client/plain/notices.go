package plain

import (
	"slices"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
)

// Line mode has no status line, and no screen that keeps a user's text. This file prints both.

// printNotices prints the controller's notices and the output of commands.
func (p *lineClient) printNotices() {
	var output string
	for _, e := range p.chat.TakeEvents() {
		switch e := e.(type) {
		case chat.Output:
			output = e.Text
			p.say("%s", e.Text)
		case chat.NoticeChanged:
			if e.Text != output { // A screen gets some errors both in the room and in the status line.
				p.say("%s", e.Text)
			}
			if e.IsError {
				p.noteScriptError()
			}
			p.noteLeftNotice(e.Text)
		case chat.SaveFailed:
			p.failed = p.failed || p.Script
		}
	}
}

// printUnsent prints the lines that did not run, and each rejected message once. Rejected messages stay in the state,
// which keeps /delete from choosing the message before them.
func (p *lineClient) printUnsent() {
	for _, one := range p.st.Pending.NotSent() {
		parsed, err := syntax.Parse(one.Line)
		isChange := parsed.ChangesMessage() || parsed.Command == "title"
		losesText := err == nil && parsed.HasText() && !isChange
		p.failed = p.failed || (p.Script && losesText)
		if one.For == p.st.Label("") { // An external user had no room.
			one.For = "any room"
		}
		p.say("%s", one)
	}
	p.st.Pending.Discard()
	for _, r := range p.st.Rooms {
		for _, l := range r.Waiting {
			if l.Mark == state.Failed && !p.announced.rejected[l.ID+l.Text()] {
				p.announced.rejected[l.ID+l.Text()], p.failed = true, true
				failure := pending.NotSent{For: p.st.Label(r.Name), Line: l.Reason, Unsure: l.Unsure}
				p.say("%s; the text was: %s", failure, l.Text())
			}
		}
	}
}

// handOver runs at the exit. Line mode saves nothing, so it prints what an interruption leaves unfinished.
func (p *lineClient) handOver() {
	p.chat.HandOver()
	unsent := p.st.Save().NotSent
	for _, r := range p.st.Rooms {
		unsent = append(unsent, p.st.Unacknowledged(r)...)
	}
	if len(unsent) > 0 && !p.Script {
		p.say("ending with unsent text:")
	}
	for _, one := range unsent {
		p.say("%s", one)
	}
	if slices.ContainsFunc(p.st.Rooms, p.st.LeavesToSlowMode) {
		p.say("the server posts the messages that it has received when slow mode allows it")
	}
}
