package tui

import (
	"cmp"
	"fmt"

	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/state"
	"positivity-exchange/resources/contain"
)

// keepDraftAfterPanic lists the input line as not sent, because in the input it could crash every later start. typed is
// the line before the event that panicked, which may have consumed it.
func (a *app) keepDraftAfterPanic(typed string) {
	line := cmp.Or(a.st.Draft().Own(), typed)
	if line == "" || a.st.Destination != nil { // Saving lists the text of a destination anyway.
		return
	}
	a.st = a.st.Edit(func(in lineedit.Input) lineedit.Input { return in.Set("") })
	a.st.NotSent = append(a.st.NotSent, state.NotSent{For: a.st.Label(a.st.Active), Line: line})
}

// prepareExitAfterPanic stops resending, and returns all text that the user has not sent. Run prints that if saving
// fails, as it does for a remote user whose connection to the cluster has panicked.
func (a *app) prepareExitAfterPanic() (unsent string) {
	defer contain.Recover(nil)
	a.chat.FailQueued()
	all := a.st
	all.NotSent = a.st.Save().NotSent
	for _, r := range a.st.Rooms {
		texts := append(r.OtherDrafts(), r.Draft.Aside(), r.Draft.Own())
		for _, l := range r.Waiting {
			texts = append(texts, l.Text())
		}
		all = all.WithNotSent(a.st.Label(r.Name), texts...)
	}
	for _, one := range all.NotSent {
		unsent += fmt.Sprintf("your text for %s: %s\n", one.For, one.Line)
	}
	return markup.Clean(unsent)
}
