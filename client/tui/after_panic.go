package tui

import (
	"cmp"
	"fmt"

	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/resources/contain"
)

// At a normal exit, the client saves drafts and queued messages. The next start puts the drafts back into the input, and
// resends the messages. After a panic, that text may be the cause, and would crash every later start. This file keeps
// the text without processing it again: the next start only displays it as "not sent".

// keepDraftAfterPanic lists the text of the input line as not sent. typed is the input line as it was before the
// event that panicked. It is used if that event, such as Enter, has already emptied the input.
func (a *app) keepDraftAfterPanic(typed string) {
	line := cmp.Or(a.st.Draft().Own(), typed)
	// State.Save already lists a draft as not sent if it was typed for a room that has not opened.
	isForUnopenedRoom := a.st.Pending.Destination() != nil
	if line == "" || isForUnopenedRoom {
		return
	}
	a.st = a.st.Edit(func(in lineedit.Input) lineedit.Input { return in.Set("") })
	a.st.Pending.Keep(pending.NotSent{For: a.st.Label(a.st.Active), Line: line})
}

// prepareExitAfterPanic marks the queued messages as failed, so that the next start does not resend them. It returns
// all drafts and unsent messages, one per line, which Run prints if it cannot save them. That happens to an SSH user,
// whose state is saved in the cluster, if the panic has ended the connection.
func (a *app) prepareExitAfterPanic() (unsent string) {
	defer contain.Recover(nil) // The state may be inconsistent after the first panic.
	a.chat.FailQueued()
	all := a.st
	all.Pending.Restore(a.st.Save().NotSent)
	for _, r := range a.st.Rooms {
		texts := append(r.OtherDrafts(), r.Draft.Aside(), r.Draft.Own())
		for _, l := range r.Waiting {
			texts = append(texts, l.Text())
		}
		all = all.WithNotSent(a.st.Label(r.Name), texts...)
	}
	for _, one := range all.Pending.NotSent() {
		unsent += fmt.Sprintf("your text for %s: %s\n", one.For, one.Line)
	}
	return markup.Clean(unsent)
}
