package tui

import (
	"regexp"
	"slices"
	"strings"

	"positivity-exchange/client/command"
	"positivity-exchange/client/filetransfer"
	"positivity-exchange/client/internal/lineedit"
)

// Tab completes from what the client has, and never waits for the directory. This file also applies a late response.

// uploadCommand matches a line up to the path of a file to share.
var uploadCommand = regexp.MustCompile(`^(/reply #\d+ +)?/upload +(#\d+ +)?`)

// completePath completes the path that begins at an offset. After the only candidate, the next Tab continues from there.
func completePath(in lineedit.Input, from, by int) lineedit.Input {
	paths := filetransfer.CompletePath(in.Before()[from:])
	if len(paths) == 1 && !in.IsCompleting() {
		return in.Insert(paths[0][len(in.Before())-from:])
	}
	return in.Complete(by, func(string) (int, []string) { return from, paths })
}

// completeAction returns an action that completes the word before the cursor. After a lone slash it lists the
// commands.
func completeAction(by int) func(*app) {
	return func(a *app) {
		if a.st.Draft().String() == "/" {
			a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return in.Set("") })
			a.openPalette()
			a.insert("/")
			return
		}
		if n := len(a.late); n > 0 && a.st.Draft().Before() == a.late[n-1].before+" " {
			a.late[n-1].index += by
			return
		}
		if fix := a.chat.Input().Intent().Fix; fix != "" {
			a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return in.Set(fix) })
			return
		}
		if upload := uploadCommand.FindString(a.st.Draft().Before()); upload != "" && !a.opts.Remote {
			a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return completePath(in, len(upload), by) })
			return
		}
		a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return command.Complete(a.st, in, by) })
		if draft := a.st.Draft(); !draft.IsCompleting() && a.chat.AwaitsNames(draft.Before()) {
			a.late = append(a.late, lateCompletion{a.st.Active, draft.Before(), min(by, 0)})
			a.insert(" ") // The user types on as if the name were complete.
			return
		}
		if named := command.NameBefore(a.st, a.st.Draft().Before()); named != "" {
			a.Say("%s", named)
		}
	}
}

// lateCompletion is a Tab for which the client had no name yet.
type lateCompletion struct {
	room   string
	before string // the draft up to the end of the word
	index  int    // the candidate that further Tabs have chosen
}

// completeLate completes the words of app.late once the cluster has responded, unless the user has changed them. The last
// word comes first, which leaves the text before the others as it is.
func (a *app) completeLate() {
	for i, late := range slices.Backward(a.late) {
		if late.room == a.st.Active && strings.HasPrefix(a.st.Draft().String(), late.before+" ") {
			if a.chat.AwaitsNames(late.before) {
				return
			}
			word, list := command.Completions(a.st, late.before)
			end := len(late.before)
			a.st = a.st.Edit(func(in lineedit.Input) lineedit.Input { return in.CompleteAt(end-len(word), end+1, list, late.index) })
		}
		a.late = a.late[:i]
	}
}
