package tui

import (
	"slices"
	"strings"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/client/tui/internal/view"
	"positivity-exchange/comms"
	"positivity-exchange/comms/wsconn"
)

// handleConnectPageKey handles a key of the connect page.
func (a *app) handleConnectPageKey(e *tcell.EventKey) {
	c := &a.st.Connect
	fields := a.connectFieldCount()
	switch key := e.Key(); {
	case key == tcell.KeyEscape, key == tcell.KeyCtrlC:
		a.Quit()
	case a.confirmingQuit():
		a.st.Notice = "" // the key only dismisses the quit prompt
	case c.Known != "" && key == tcell.KeyEnter:
		a.answerKnownCluster()
	case c.Known != "":
		a.handleFieldKey(e)
	case key == tcell.KeyTab, key == tcell.KeyDown:
		c.GoTo((c.Field + 1) % fields)
	case key == tcell.KeyUp, key == tcell.KeyBacktab:
		c.GoTo((c.Field + fields - 1) % fields)
	case key == tcell.KeyEnter:
		if !c.Busy {
			a.chat.LogIn()
		}
	default:
		a.handleFieldKey(e)
	}
}

// answerKnownCluster runs on Enter. If a letter answered, the rest of the user's line would reach the draft, and post it.
func (a *app) answerKnownCluster() {
	answer := strings.ToLower(strings.TrimSpace(a.st.Connect.Answer.String()))
	a.st.Connect.Answer = lineedit.Input{}
	switch answer {
	case "y", "yes":
		a.chat.ConfirmKnownCluster(true)
	case "n", "no":
		a.chat.ConfirmKnownCluster(false)
	}
}

// connectFieldCount returns the number of fields on the connect page. The server field is omitted for px up, which uses
// its own server, and for remote users, who must not make this process dial arbitrary addresses.
func (a *app) connectFieldCount() int {
	if a.opts.RunsCluster || a.opts.Terminal != nil {
		return state.FieldName + 1
	}
	return state.FieldServer + 1
}

// connectPage lays out and draws the login dialog for one frame.
type connectPage struct {
	frame          *view.Frame
	fieldCount     int  // number of input fields: 1 (username) or 2 (username and server)
	droppingKeys   bool // input is discarded until Enter
	confirmingQuit bool // the prompt to confirm quitting is displayed
}

// connectRow is one row of the connect page.
type connectRow struct {
	style     tcell.Style
	text      string // the text of a row that is not an input field
	field     int    // index of the row's input field plus 1; 0 for a text row
	dropOrder int    // in a short window, rows with 1 are dropped first, then those with 2; 0: never
}

func (p connectPage) draw(w, h int) {
	labels, fields := 3, 12 // screen columns at which the labels and the input fields start
	if w < 30 {
		labels, fields = 0, 7
	}
	rows := dropOptionalRows(p.rows(max(1, w-labels-1)), h)
	for y, row := range rows[:min(len(rows), max(h, 0))] {
		if row.field == 0 {
			p.frame.Canvas.Put(labels, y, w-labels, row.style, row.text)
			continue
		}
		label, in := "name", p.frame.State.Connect.Name
		if row.field-1 == state.FieldServer {
			label, in = "server", p.frame.State.Connect.Router
		}
		p.frame.Canvas.Put(labels, y, w-labels, p.frame.Theme.Dim, label)
		text, at := visibleInputText(in, w-fields)
		p.frame.Canvas.Put(fields, y, w-fields, p.frame.Theme.Plain.Reverse(in.Marked()), text)
		if p.frame.State.Connect.Field == row.field-1 {
			p.frame.Canvas.ShowCursor(min(fields+at, w-1), y)
		}
	}
}

// rows lays the page out, with texts of at most width columns.
func (p connectPage) rows(width int) []connectRow {
	rows := []connectRow{{dropOrder: 1}, {style: p.frame.Theme.Bold, text: "Positivity Exchange", dropOrder: 2}, {dropOrder: 1}}
	for field := range p.fieldCount {
		rows = append(rows, connectRow{field: field + 1})
	}
	rows = append(rows, connectRow{dropOrder: 1})
	add := func(style tcell.Style, spare int, text string) {
		for _, line := range canvas.Wrap(text, width) {
			rows = append(rows, connectRow{style: style, text: line, dropOrder: spare})
		}
	}
	c := p.frame.State.Connect
	keys := "Enter connects · Esc quits"
	switch {
	case p.droppingKeys:
		add(p.frame.Theme.Bad, 0, textio.OneLine(c.Error))
		add(p.frame.Theme.Warn, 0, droppingKeysHint)
	case p.confirmingQuit:
		add(p.frame.Theme.Warn, 0, p.frame.State.Notice)
	case c.Busy:
		add(p.frame.Theme.Plain, 0, "connecting")
	case c.Known != "":
		keys = "y or n, then Enter · Esc quits"
		question := "This looks like the cluster that you use at " + c.Known + ". Log in with your account from there? (y/n) "
		add(p.frame.Theme.Plain, 0, strings.TrimSpace(question+textio.OneLine(c.Answer.String())))
		add(p.frame.Theme.Dim, 0, "Answer y only if you are sure: a malicious server could imitate your cluster and then post as you.")
	case c.Error != "":
		add(p.frame.Theme.Bad, 0, textio.OneLine(c.Error))
		if c.Waiting {
			add(p.frame.Theme.Plain, 1, "Waiting for the server. px connects as soon as it responds.")
		}
		if c.Reason == comms.ReasonSignOn {
			rows = append(rows, connectRow{dropOrder: 1})
			add(p.frame.Theme.Plain, 0, "Open the link in a browser, and enter here the username and code that the page shows.")
		} else if c.Reason == comms.ReasonPrivate {
			rows = append(rows, connectRow{dropOrder: 1})
			add(p.frame.Theme.Plain, 0, "Enter a username, a space, and your invitation link or code. "+
				"If you have an account, run /device where you are logged in to get a code.")
		} else if c.Taken != "" {
			rows = append(rows, connectRow{dropOrder: 1})
			add(p.frame.Theme.Plain, 0, "Choose another username. If "+textio.OneLine(c.Taken)+" is your account, run /device where you are logged in and enter the code here.")
		} else if p.fieldCount > 1 {
			keys += " · px up starts a local server"
			if c.Waiting && strings.HasPrefix(c.Router.String(), "localhost") {
				add(p.frame.Theme.Plain, 1, "If you have started only shards, start px router too.")
			}
		}
	case p.frame.State.Notice != "":
		add(p.frame.Theme.Warn, 0, p.frame.State.Notice)
	case state.LinkToCode(c.Router.String()) != c.Router.String():
		add(p.frame.Theme.Plain, 0, "Enter your username to join with this link.")
	case c.Name.Empty() && c.Field == state.FieldName:
		prompt := "Which name do you want? A new name is registered to you."
		if !wsconn.IsURL(c.Router.String()) { // Most servers with a URL are private, which only a login reveals.
			prompt += " Leave it empty to log in as a guest."
		}
		add(p.frame.Theme.Plain, 0, prompt)
		rows = append(rows, connectRow{dropOrder: 1})
		add(p.frame.Theme.Dim, 1, "Already have an account? Run /device on your other device and enter the code here.")
		rows = append(rows, connectRow{dropOrder: 1})
		add(p.frame.Theme.Dim, 1, "Invited? Enter a username, a space, and your invitation link or code.")
	}
	rows = append(rows, connectRow{dropOrder: 1})
	add(p.frame.Theme.Dim, 0, keys)
	return rows
}

// dropOptionalRows removes optional rows until at most h remain. A wrapped text is removed as a whole.
func dropOptionalRows(rows []connectRow, h int) []connectRow {
	for spare := 1; spare <= 2; spare++ {
		for i := 0; i < len(rows) && len(rows) > h; {
			end := i
			for end < len(rows) && rows[end].dropOrder == spare && (end == i || rows[end-1].text != "" && rows[end].text != "") {
				end++
			}
			rows = slices.Delete(rows, i, end)
			if end == i {
				i++
			}
		}
	}
	return rows
}

// visibleInputText returns the visible part of an input line that is width columns wide, and the cursor's column in it.
// A long line is scrolled to keep the cursor visible.
func visibleInputText(in lineedit.Input, width int) (text string, cursor int) {
	text, before := textio.OneLine(in.String()), textio.OneLine(in.Before())
	cursor = canvas.TextWidth(before)
	for cluster, columns := range canvas.Clusters(before) {
		if cursor <= 0 || cursor < width {
			break
		}
		cursor -= columns
		text = text[min(len(text), len(cluster)):]
	}
	return text, max(0, cursor)
}
