package top

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/comms"
)

// view holds the state of the user interface and handles keys. It performs no I/O.
type view struct {
	model
	width, height int
	mayDrain      bool

	location
	history []location // the stack of pages to which Esc returns

	searching    bool   // the user is typing a name to search for
	typed        string // the name typed so far
	confirmDrain string // shard whose drain awaits confirmation; empty: no prompt
	notice       span   // shown in the last row until the next key
	outage       error  // why the latest request failed; nil if it succeeded
}

// location is a page and its selected row.
type location struct {
	open     comms.Focus // the room, user or shard that the page shows; its Limit is not set
	selected string      // ID of the selected row
}

// action is what the event loop must do after a key.
type action struct {
	quit  bool
	drain string // name of the shard to drain
}

// lines returns the whole screen.
func (v *view) lines() []line {
	title := v.title(v.width)
	if v.outage != nil {
		title = line{errorSpan("Last updated " + v.at.Format("15:04:05: ") + v.outage.Error())}
	}
	lines := append([]line{title.cut(v.width)}, layout(v.page(v.open, v.width), v.selected, v.width, v.height-2)...)
	return append(append(lines, make([]line, max(0, v.height-1-len(lines)))...), v.lastLine().cut(v.width))
}

// lastLine returns the bottom row: a prompt, the search input, a notice, or else the key hints.
func (v *view) lastLine() line {
	switch {
	case v.confirmDrain != "" && v.isLastActiveShard(v.confirmDrain):
		return line{errorSpan("Drain " + v.confirmDrain + " (y/N)? No other shard is active: chat stops until one starts.")}
	case v.confirmDrain != "":
		m, _ := v.member(v.confirmDrain)
		return line{bold("Drain " + v.confirmDrain + " (y/N)?"), plain(" It moves " + countNoun(m.Rooms, "open room") + " to the other shards, then exits.")}
	case v.searching:
		return line{bold("room, shard or @user: "), plain(v.typed), reversed(nil, 1)[0]}
	case v.notice.text != "":
		return line{v.notice}
	}
	keys := line{bold("↑↓"), dim(" choose  "), bold("Enter"), dim(" open  "), bold("/"), dim(" find  ")}
	if v.open != (comms.Focus{}) {
		keys = append(keys, bold("Esc"), dim(" back  "))
	}
	if v.selectedShard() != "" {
		keys = append(keys, bold("d"), dim(" drain  "))
	}
	return append(keys, bold("q"), dim(" quit  "), bold("Tab"), dim(" next list"))
}

// isLastActiveShard reports whether no shard other than name is active.
func (v *view) isLastActiveShard(name string) bool {
	return !slices.ContainsFunc(v.report.Members, func(m comms.MemberStatus) bool { return isShard(m) && m.Name != name && m.State == "active" })
}

func (v *view) handleKey(e *tcell.EventKey) action {
	key, letter := e.Key(), rune(0)
	if key == tcell.KeyRune && unicode.IsPrint(e.Rune()) {
		letter = e.Rune()
	}
	asked := v.confirmDrain
	v.notice, v.confirmDrain = span{}, ""
	switch {
	case key == tcell.KeyCtrlC:
		return action{quit: true}
	case asked != "" && unicode.ToLower(letter) == 'y':
		return action{drain: asked}
	case asked != "":
		v.notice = plain("Cancelled.")
	case v.searching:
		v.handleSearchKey(key, letter)
	case letter == 'q':
		return action{quit: true}
	case letter == '/':
		v.searching, v.typed = true, ""
	case letter == '#', letter == '@':
		v.searching, v.typed = true, string(letter)
	case letter == 'd':
		v.askToDrain()
	case key == tcell.KeyEnter, key == tcell.KeyRight, letter == 'l':
		v.openPage(v.selectedRow().opens)
	case key == tcell.KeyEscape, key == tcell.KeyLeft, key == tcell.KeyBackspace, letter == 'h':
		v.back()
	case key == tcell.KeyDown, letter == 'j':
		v.moveSelection(1)
	case key == tcell.KeyUp, letter == 'k':
		v.moveSelection(-1)
	case key == tcell.KeyPgDn:
		v.moveSelection(v.height / 2)
	case key == tcell.KeyPgUp:
		v.moveSelection(-v.height / 2)
	case key == tcell.KeyTab:
		v.selectNextList()
	}
	return action{}
}

// handleSearchKey handles a key while the user is typing a name.
func (v *view) handleSearchKey(key tcell.Key, letter rune) {
	switch letters := []rune(v.typed); {
	case letter != 0 && len(letters) <= comms.MaxRoomName:
		v.typed += string(letter)
	case key == tcell.KeyBackspace && len(letters) > 0:
		v.typed = string(letters[:len(letters)-1])
	case key == tcell.KeyEscape:
		v.searching = false
	case key == tcell.KeyEnter:
		v.searching = false
		focus, err := v.parseFocus(v.typed)
		if err != nil {
			v.notice = errorSpan(comms.AsError(err).Message)
			return
		}
		v.openPage(focus)
	}
}

// openPage opens a page.
func (v *view) openPage(focus comms.Focus) {
	if focus != (comms.Focus{}) && focus != v.open {
		v.history, v.location = append(v.history, v.location), location{open: focus}
	}
}

// back returns to the previous page, or to the cluster page if there is none.
func (v *view) back() {
	v.location = location{}
	if last := len(v.history) - 1; last >= 0 {
		v.history, v.location = v.history[:last], v.history[last]
	}
}

// selectableRows returns the page's selectable rows, grouped by section.
func (v *view) selectableRows() (lists [][]row) {
	for _, s := range v.page(v.open, v.width) {
		if rows := slices.DeleteFunc(s.rows, func(r row) bool { return r.id == "" }); len(rows) > 0 {
			lists = append(lists, rows)
		}
	}
	return lists
}

func (v *view) isSelected(r row) bool { return r.id == v.selected }

// selectedRow returns the selected row, or the zero row if there is none.
func (v *view) selectedRow() row {
	rows := slices.Concat(v.selectableRows()...)
	if i := slices.IndexFunc(rows, v.isSelected); i >= 0 {
		return rows[i]
	}
	return row{}
}

// moveSelection moves the selection down by the given number of rows, or up if that is negative.
func (v *view) moveSelection(by int) {
	if rows := slices.Concat(v.selectableRows()...); len(rows) > 0 {
		v.selected = rows[max(0, min(slices.IndexFunc(rows, v.isSelected)+by, len(rows)-1))].id
	}
}

// selectNextList selects the first row of the next section.
func (v *view) selectNextList() {
	if lists := v.selectableRows(); len(lists) > 0 {
		at := slices.IndexFunc(lists, func(rows []row) bool { return slices.ContainsFunc(rows, v.isSelected) })
		v.selected = lists[(at+1)%len(lists)][0].id
	}
}

// selectedShard returns the running shard whose page is open or whose row is selected, or "" if there is none.
func (v *view) selectedShard() string {
	name := v.open.Shard
	if name == "" {
		name, _ = strings.CutPrefix(v.selected, shardRow("").id)
	}
	m, _ := v.member(name)
	return m.Name
}

// askToDrain prompts for confirmation to drain the selected shard.
func (v *view) askToDrain() {
	switch name := v.selectedShard(); {
	case name == "":
		v.notice = plain("Select a running shard with the arrow keys first.")
	case !v.mayDrain:
		v.notice = errorSpan("Draining requires the cluster secret: start px top without --user.")
	default:
		v.confirmDrain = name
	}
}

// listLimit is the number of rooms and of client connections to request in a report.
const listLimit = 100

// withLimit returns the report filter with its row limit set, as routers require.
func withLimit(focus comms.Focus) *comms.Focus {
	focus.Limit = listLimit
	return &focus
}

// showDrainResult shows the result of a drain as a notice. The operator may otherwise see nothing of it: a shard with
// few rooms leaves within a second, before any report shows it draining.
func (v *view) showDrainResult(name string, err error) {
	s := v.shards[name]
	if err != nil || s == nil {
		v.notice = errorSpan(fmt.Sprint("drain ", name, ": ", err))
		return
	}
	if s.leaving = true; s.gone == stateGone {
		s.gone = stateDrained
	}
	v.notice = plain(name + " has left the cluster. To start it: " + v.restartCommand(name))
}
