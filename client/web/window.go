package web

import (
	"hash/maphash"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
	"positivity-exchange/comms/schedule"
)

// Most frames only add a message below the rows that the page has, and so render only that row. Any other change
// walks all rows of the window, and renders those whose inputs have changed.

// maxAppended is how many lines are added to a window before it is computed again, which removes rows at its top.
const maxAppended = 20 * windowStep

// rowKey identifies a line of a room. Local lines have no sequence number, and may be identical.
type rowKey struct {
	position uint64
	local    int // 1 for the first local line after a record, and so on; 0 for a record
}

// id returns the ID of the row's element.
func (k rowKey) id() string {
	return "m" + strconv.FormatUint(k.position, 10) + "-" + strconv.Itoa(k.local)
}

// preferences are the user's and the server's settings that affect how rows look.
type preferences struct {
	ignored, config string
	zone            *time.Location
	callURL         string
	canUnregister   bool
}

// rowInputs is everything that a row is rendered from, except files, previews and the further parts of a long message.
type rowInputs struct {
	line, above, quoted     comms.Record
	profile                 people.Profile // of the author
	quotedName              string         // display name and mark
	isNew, newest, expanded bool
	pinned, kept            bool
	scheduled               string // see scheduledMark
	thread                  state.ThreadSummary
	taken                   [3]bool // whether line, above and quoted are by guests whose names have accounts
	accounts                int     // size of State.Owned; 0 without reactions, or every new user would render all rows again
	profiles                uint64  // sentState.rowProfilesVersion; 0 unless the line may name users
	preferences
}

// sentRow is a row that the page has.
type sentRow struct {
	inputs   uint64 // hash of its rowInputs
	checksum uint32 // of its HTML
	walk     uint32 // the last sentWindow.walks that included it
}

// windowInputs is everything except the room's lines that decides which rows the page has, and how they look.
type windowInputs struct {
	threadPages           *state.ThreadPage // identifies the slice, which every change replaces
	kept                  *later.Entry      // likewise
	scheduled             *schedule.Entry   // likewise
	previews              *state.LinkPreviews
	view                  state.View
	own, marker, expanded uint64
	profiles              uint64 // sentState.rowProfilesVersion
	hasNew, isGroup       bool
	screenRows            int
	pinChanges            int
	siteChanges           int
	reach                 Reach
	newReplies            uint64 // the sum of their sequence numbers
	holeEnd               uint64 // decides whether reply counts are exact
	resumeRows            chat.SeqRange
	preferences
}

// sentWindow is the window of rows that the page has.
type sentWindow struct {
	rows  map[rowKey]sentRow // nil until the active room's first rows are sent
	walks uint32             // how often all rows were walked

	inputs                windowInputs
	lines                 []*state.Line // of the room, as of the last frame
	waiting, answered     []state.Line  // likewise
	first, last, appended int           // indexes into lines, and the lines added since the last walk
	hasSpace              bool          // more rows would fit at the top
	linesAbove            int           // from the top of the window to the lowest visible line
	gapAbove              chat.SeqRange // the missing records above the window

	accounts     int  // size of State.Owned
	usesAccounts bool // a row has reactions or a guest's name, and so depends on State.Owned

	bottom    state.Line // the last displayed line, if hasBottom
	bottomKey rowKey
	hasBottom bool
}

// onlyGrew reports whether the page's rows are still right, apart from those of the lines that were added to r.
func (w *sentWindow) onlyGrew(r *state.Room, inputs windowInputs) bool {
	isSame := func(lines, before []state.Line) bool {
		return len(lines) == len(before) && (len(lines) == 0 || state.Extends(lines, before))
	}
	hasSameOthers := isSame(r.Waiting, w.waiting) && isSame(r.Answered, w.answered)
	start := r.Lines[:min(len(r.Lines), len(w.lines))]
	hasSameStart := state.Extends(r.Lines, w.lines) || (len(start) > 0 && slices.Equal(start, w.lines)) // The array may have grown.
	if inputs != w.inputs || !hasSameStart || !hasSameOthers {
		return false
	}
	added := len(r.Lines) - len(w.lines)
	if added > 0 && (!r.AtEnd() || w.appended+added > maxAppended) {
		return false
	}
	// Only a whole message that follows without a gap, and is no reply and lists no files, leaves the rest alone.
	for i := len(w.lines); i < len(r.Lines); i++ {
		l := r.Lines[i]
		if _, _, gap := r.Gap(i); gap || l.Seq == 0 || !l.IsMessage() || l.IsPart() || l.Root() != 0 || l.Fields.Files() != nil {
			return false
		}
	}
	return true
}

// renderRows adds the rows that are new, changed or gone to the next frame, and reports whether the room continues
// above and below them.
func (s *session) renderRows() (older, newer bool) {
	r, w := s.st.Current(), &s.sent.window
	defer s.recordProfileLookups()()
	inputs := windowInputs{
		view: r.View, profiles: s.sent.rowProfilesVersion, own: r.Own, marker: r.Marker, expanded: s.viewport.expanded, hasNew: r.New > 0,
		screenRows: s.viewport.screenRows(), resumeRows: s.viewport.resumeRows, pinChanges: s.pins.changes,
		isGroup: r.IsGroup(), previews: s.st.Previews, siteChanges: s.sites.changes, reach: s.readerReach(),
		preferences: preferences{
			strings.Join(s.st.Personal.Ignored(), " "), s.chat.Config().Text(), s.chat.Location(),
			s.st.Server.CallURL, s.st.Server.CanUnregister,
		},
	}
	_, inputs.holeEnd, _ = r.Hole()
	for item := range r.Activity {
		if item.Root != 0 {
			inputs.newReplies += item.Seq
		}
	}
	if len(r.ThreadPages) > 0 {
		inputs.threadPages = &r.ThreadPages[0]
	}
	if kept := s.st.Personal.Kept(); len(kept) > 0 {
		inputs.kept = &kept[0]
	}
	if scheduled := s.st.Personal.Scheduled(); len(scheduled) > 0 {
		inputs.scheduled = &scheduled[0]
	}
	if w.rows == nil {
		w.rows, w.lines, s.next.Reset = map[rowKey]sentRow{}, nil, true
	}
	if hasSameAccounts := !w.usesAccounts || w.accounts == len(s.st.Owned); hasSameAccounts && w.onlyGrew(r, inputs) {
		for i := len(w.lines); i < len(r.Lines); i++ {
			s.renderRow(r, i)
			w.last, w.appended = i, w.appended+1
		}
	} else {
		*w = sentWindow{rows: w.rows, walks: w.walks + 1, inputs: inputs}
		w.first, w.last, w.hasSpace = s.window()
		for i := w.first; i <= w.last; i++ {
			s.renderRow(r, i)
		}
		for key, row := range w.rows {
			if row.walk != w.walks {
				s.next.Gone = append(s.next.Gone, key.id())
				delete(w.rows, key)
			}
		}
	}
	w.lines, w.waiting, w.answered, w.accounts = r.Lines, r.Waiting, r.Answered, len(s.st.Owned)
	w.linesAbove, w.gapAbove = len(r.Lines)-r.Scroll-w.first, chat.SeqRange{}
	if from, to, missing := r.Gap(w.first); missing {
		w.gapAbove = chat.SeqRange{From: from, To: to}
	}
	return w.first > 0 || !r.HasOldest(), w.last < len(r.Lines)-1
}

// recordProfileLookups notes which profiles the rows depend on, until the returned function is called. If one of those
// has changed, it advances rowProfilesVersion, and the walk that follows records them all again.
func (s *session) recordProfileLookups() (stop func()) {
	shared, sent := s.st.Profiles, &s.sent
	if sent.window.rows == nil || sent.rowProfiles.HaveChanged() {
		sent.rowProfiles = people.NewDependencies(shared)
		sent.rowProfilesVersion++
	}
	s.st.Profiles = sent.rowProfiles.View()
	return func() { s.st.Profiles = shared }
}

// renderRow adds line i to the bottom of the window, and to the next frame unless the page has its row.
func (s *session) renderRow(r *state.Room, i int) {
	l, shown := s.st.Displayed(r, i)
	if !shown {
		return
	}
	w, owned := &s.sent.window, s.st.Owned
	above, key := w.bottom, w.bottomKey
	if l.Seq != 0 || key.position != l.After {
		key = rowKey{position: l.Position()}
	}
	if l.Seq == 0 {
		key.local++
	}
	quoted, _, _ := r.RepliedTo(l)
	isTaken := func(l *state.Line) bool {
		isByGuest := !l.Own && l.User != ""
		w.usesAccounts = w.usesAccounts || isByGuest
		return isByGuest && owned.Has(l.User)
	}
	in := rowInputs{
		line: l.Record, above: above.Record, quoted: quoted.Record, newest: l.Seq == r.Own, expanded: l.Seq == s.viewport.expanded,
		isNew:       r.New > 0 && l.Seq > r.Marker && above.Position() <= r.Marker && (w.hasBottom || l.Seq == r.Marker+1),
		taken:       [3]bool{isTaken(&l), isTaken(&above), isTaken(&quoted)},
		pinned:      s.isPinned(l.Seq),
		kept:        s.st.Personal.Keeps(r.Name, l),
		scheduled:   s.scheduledMark(l.Record),
		preferences: w.inputs.preferences, thread: s.st.Summary(r, l.Seq),
	}
	if l.Own {
		in.profile = s.st.Profiles.Get(l.User)
	}
	if quoted.Own {
		in.quotedName = s.st.Profiles.Get(quoted.User).Label()
	}
	_, isAction := markup.CutAction(l.Text())
	mayMention := strings.Contains(l.Content, "@") || strings.Contains(l.Content, "＠")
	if mayMention || l.IsPart() || isAction || !l.IsMessage() {
		in.profiles = w.inputs.profiles
	}
	if len(l.Fields.Reactions()) > 0 {
		in.accounts, in.profiles, w.usesAccounts = len(owned), w.inputs.profiles, true
	}

	sent, hash := w.rows[key], s.hashInputs(&in, r.Parts(l), r.Files(l))
	for _, preview := range s.linkPreviews(l) {
		hash = hash*31 + maphash.Comparable(s.handler.seed, preview)
	}
	for _, card := range s.siteCards(l) {
		hash = hash*31 + maphash.Comparable(s.handler.seed, card)
	}
	if hash != sent.inputs {
		id, aboveID := key.id(), ""
		if w.hasBottom {
			aboveID = w.bottomKey.id()
		}
		rendered := s.rowHTML(s.newRow(id, r.Whole(l), above, &in))
		if rendered.checksum != sent.checksum {
			sent.checksum = rendered.checksum
			html, text := rendered.html, strconv.FormatUint(uint64(rendered.checksum), 36)
			if s.sent.sums[id] == text { // The page has kept the row from its last connection.
				html = ""
			}
			s.next.Rows = append(s.next.Rows, [4]string{id, aboveID, html, text})
		}
	}
	w.rows[key] = sentRow{hash, sent.checksum, w.walks}
	w.bottom, w.bottomKey, w.hasBottom = l, key, true
}

// hashInputs returns the hash of what a row is rendered from. It takes less memory than the inputs themselves.
func (s *session) hashInputs(in *rowInputs, parts []*state.Line, files []state.Line) uint64 {
	hash := maphash.Comparable(s.handler.seed, *in)
	for _, part := range parts {
		hash = hash*31 + maphash.String(s.handler.seed, part.Content)
	}
	for _, file := range files {
		hash = hash*31 + maphash.Comparable(s.handler.seed, file.Record)
	}
	return hash
}
