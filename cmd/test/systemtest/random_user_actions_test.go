package systemtest

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// userAction is something that the random user does, or that happens to its link.
type userAction struct {
	name     string
	weight   int                    // turns in each round
	possible func(*randomUser) bool // nil if it always is
	do       func(*randomUser)      // operates the page, and records in the user's rooms what should result
}

func userActions() []userAction {
	type user = randomUser
	onDesktop := func(u *user) bool { return !u.phone }
	notEditing := func(u *user) bool { return u.room.editing == nil }
	hasContext := func(u *user) bool { return u.room.editing != nil || u.room.replyTo != 0 }
	noContext := func(u *user) bool { return !hasContext(u) }
	inputIsFree := func(u *user) bool { return noContext(u) && u.room.draft == "" }
	return []userAction{
		{"choose: room list", 4, nil, andWrite((*user).chooseInList)},
		{"choose: Ctrl-K", 2, nil, andWrite((*user).chooseInSwitcher)},
		{"choose: Alt-arrow", 3, onDesktop, andWrite((*user).chooseNeighbour)},
		{"choose: Back", 2, nil, andWrite((*user).goBack)},
		{"choose: command", 3, inputIsFree, andWrite((*user).chooseByCommand)},
		{"choose: profile", 1, nil, andWrite((*user).chooseInProfile)},
		{"choose: group", 1, nil, andWrite((*user).chooseGroup)},
		{"display name", 1, nil, (*user).changeDisplayName},
		{"Ctrl-K: offline user", 1, nil, andWrite((*user).chooseOfflineColleague)},
		{"Ctrl-K: typo", 1, nil, (*user).mistypeInSwitcher},
		{"Ctrl-K: create", 1, func(u *user) bool { return len(u.rooms) < 9 }, andWrite((*user).createRoom)},
		{"create: dialog", 1, func(u *user) bool { return len(u.rooms) < 9 }, andWrite((*user).createRoomInDialog)},
		{"choose: link", 1, nil, andWrite((*user).chooseByLink)},
		{"send", 3, nil, (*user).writeAndSend},
		{"draft", 2, nil, (*user).write},
		{"click a message", 2, nil, (*user).clickMessage},
		{"select text", 1, onDesktop, andWrite((*user).selectText)},
		{"react", 2, nil, (*user).react},
		{"reply", 2, notEditing, andWrite((*user).startReply)},
		{"thread", 2, nil, andWrite((*user).writeInThread)},
		{"edit", 2, noContext, andWrite((*user).startEdit)},
		{"edit: Up", 1, func(u *user) bool { return !u.phone && inputIsFree(u) }, andWrite((*user).editLast)},
		{"emoji", 1, nil, andWrite((*user).pickEmoji)},
		{"format", 1, nil, andWrite((*user).writeBold)},
		{"paste", 1, nil, andWrite((*user).pasteRichText)},
		{"share", 1, nil, andWrite((*user).share)},
		{"cancel", 1, hasContext, (*user).cancel},
		{"attach", 2, notEditing, andWrite((*user).attach)},
		{"later", 1, nil, andWrite((*user).keepForLater)},
		{"mentions", 3, nil, (*user).receiveMentions},
		{"check badges", 3, nil, (*user).checkBadges},
		{"mark as read", 1, nil, (*user).markAsRead},
		{"outsider", 2, nil, (*user).actAsOutsider},
		{"reload", 1, nil, (*user).reload},
		{"device: phone", 1, onDesktop, (*user).changeDevice},
		{"device: desktop", 2, func(u *user) bool { return u.phone }, (*user).changeDevice},
		{"link: delay", 2, nil, (*user).changeDelay},
		{"link: stall", 1, nil, (*user).stallLink},
		{"link: cut", 1, nil, (*user).cutLink},
		{"link: offline", 1, nil, (*user).goOffline},
		{"link: lost response", 1, func(u *user) bool { return notEditing(u) && u.room.files == nil }, (*user).loseResponse},
	}
}

// andWrite returns an action after which the user often sends a message at once, without looking at the screen.
func andWrite(action func(*randomUser)) func(*randomUser) {
	return func(u *randomUser) {
		hurried := u.oneIn(2)
		action(u)
		if hurried {
			u.writeAndSend()
		}
	}
}

// Writing

// focusInput taps the input on a phone. With a keyboard, the user just types.
func (u *randomUser) focusInput() {
	if u.phone {
		u.point("#input", "")
		u.page.press("End", withCtrl)
	}
}

// write adds to the text in the input. Most texts start with a letter that could be a shortcut.
func (u *randomUser) write() {
	first := pickOne(u, "ready", "everyone", "+1")
	if u.oneIn(3) {
		first = pickOne(u, "ok", "Déjà", "привет", "好的", "<b>&amp;")
	}
	text := u.unique(first+pickOne(u, " ", " ", " ", "  ", "\n", "\n  ")) + u.room.marker() + " "
	u.focusInput()
	u.typeKeys(text)
	*u.room.input() += text
}

// submit sends the content of the composer.
func (u *randomUser) submit(byKey bool) {
	u.checkBeforeSend()
	if byKey && !u.phone {
		u.page.press("Enter", 0)
	} else {
		u.point("#send", "")
	}
}

func (u *randomUser) writeAndSend() {
	r := u.room
	if r.editing != nil || r.files == nil || u.oneIn(2) {
		u.write()
		u.submit(!u.oneIn(4))
	} else {
		u.submit(false)
	}
	if r.editing != nil {
		r.editing.text = strings.TrimRight(r.edited, " ")
		r.editing = nil
		return
	}
	for i, name := range r.files {
		r.sent = append(r.sent, &userMessage{file: name, replyTo: r.replyTo, uploads: true, attached: i})
	}
	if r.draft != "" {
		r.sent = append(r.sent, &userMessage{text: strings.TrimRight(r.draft, " "), replyTo: r.replyTo, uploads: r.files != nil, attached: len(r.files)})
	}
	r.draft, r.files, r.replyTo = "", nil, 0
}

func (u *randomUser) attach() {
	name := u.unique("notes ") + ".txt"
	path := filepath.Join(u.t.TempDir(), name)
	u.must(os.WriteFile(path, fileContent(name), 0o600))
	var picker struct{ Result struct{ ObjectID string } }
	u.page.call(u.page.session, "Runtime.evaluate", params{"expression": "document.querySelector('#picker')"}, &picker)
	u.page.do("DOM.setFileInputFiles", params{"objectId": picker.Result.ObjectID, "files": []string{path}})
	u.room.files = append(u.room.files, name)
	u.checkScreen()
}

// fileContent returns the content of the attachment with the given name.
func fileContent(name string) []byte { return []byte(strings.Repeat(name+"\n", 100)) }

// Acting on messages

// pickMessage returns one of the last text messages that match a CSS selector, or 0 if the room shows none.
func (u *randomUser) pickMessage(selector string) uint64 {
	u.awaitConnection()
	var seqs []uint64
	script := fmt.Sprintf("$$(%q).slice(-4).map(e => +e.closest('[data-seq]').dataset.seq)",
		"#rows article"+selector+":not(:has(> .text > :is(.file, small:first-child), .reference, a[rel]))")
	if len(u.room.sent) > 0 || u.room.name == "general" {
		u.expect("the room's messages", "$('#rows article')")
	}
	u.must(json.Unmarshal([]byte(u.page.eval(script)), &seqs))
	if len(seqs) == 0 {
		return 0
	}
	return pickOne(u, seqs...)
}

func (u *randomUser) clickMessage() {
	if seq := u.pickMessage(""); seq != 0 {
		u.pointAtMessage(seq, "")
		u.writeAndSend()
	}
}

// selectText selects a word, which must stay selected while its message and the room change.
func (u *randomUser) selectText() {
	seq, colleague := u.pickMessage(""), u.colleagues[u.room.colleague]
	if seq == 0 || colleague == nil {
		return
	}
	text := findElement(fmt.Sprintf(`#rows > [data-seq="%d"] .text`, seq), "")
	u.until("a word to select", func() bool { return u.tryPoint(text, mouseOptions{double: true}) })
	selected := u.page.eval("getSelection().toString()")
	u.must(colleague.React(u.t.Context(), u.room.name, seq, "🎉"))
	u.awaitNews()
	if now := u.page.eval("getSelection().toString()"); now != selected {
		u.t.Fatalf("the selection changed from %q to %q", selected, now)
	}
}

func (u *randomUser) react() {
	if seq := u.pickMessage(""); seq != 0 {
		u.room.reactedTo = append(u.room.reactedTo, seq)
		u.pointAtMessage(seq, ".toolbar [data-do=react]")
		u.writeAndSend()
	}
}

func (u *randomUser) startReply() {
	if seq := u.pickMessage(":not(.reply)"); seq != 0 {
		u.pointAtMessage(seq, ".toolbar [data-do=reply]")
		u.room.replyTo = seq
	}
}

// writeInThread opens a thread, writes there, and closes it. The text may stay as the thread's draft.
func (u *randomUser) writeInThread() {
	seq, r := u.pickMessage(":not(.reply)"), u.room
	if seq == 0 {
		return
	}
	u.pointAtMessage(seq, ".toolbar [data-do=thread]")
	u.expect("the thread's draft", fmt.Sprintf("$('#thread #input').value === %q", r.threadDrafts[seq]))
	if u.oneIn(3) {
		u.cutLink()
	}
	if !u.phone && u.oneIn(2) { // The room's input is beside the thread.
		u.point("#stand-in", "")
		u.checkScreen()
		u.writeAndSend()
		u.point("#stand-in", "")
	}
	text := u.unique("in a thread ")
	u.focusInput()
	u.typeKeys(text)
	if r.threadDrafts == nil {
		r.threadDrafts = map[uint64]string{}
	}
	r.threadDrafts[seq] += text
	if !u.oneIn(3) {
		u.submit(u.oneIn(2))
		inThread := !r.isDirect() && r.title != groupTitle
		r.sent = append(r.sent, &userMessage{text: r.threadDrafts[seq], replyTo: seq, inThread: inThread})
		delete(r.threadDrafts, seq)
	}
	u.point("[data-do=close-thread]", "")
}

func (u *randomUser) startEdit() {
	seq := u.pickMessage("[data-user=" + randomUserName + "]")
	if seq == 0 {
		return
	}
	u.awaitStored()
	i := slices.IndexFunc(u.room.sent, func(m *userMessage) bool { return m.seq == seq })
	if i < 0 {
		u.t.Fatalf("%s shows message %d as the user's, who did not send it", u.room.name, seq)
	}
	u.expect("the last edit", findElement("#rows .text", u.room.sent[i].text[len(u.room.sent[i].text)-4:]))
	u.pointAtMessage(seq, ".toolbar [data-do=edit]")
	u.room.editing = u.room.sent[i]
	u.room.edited = u.room.editing.text
	u.checkScreen()
}

// editLast presses Up, which must edit the last text that the user has sent, or nothing.
func (u *randomUser) editLast() {
	u.awaitConnection()
	u.awaitUploads()
	u.awaitStored()
	for _, m := range slices.Backward(u.room.sent) {
		if m.file != "" || m.inThread {
			continue
		}
		if !u.sees(fmt.Sprintf(`$('#rows > [data-seq="%d"]')`, m.seq)) {
			return // The page has only the rows around the reading position.
		}
		u.expect("the last message", fmt.Sprintf("!$('.unsent') && $$('#rows .editable').at(-1)?.dataset.source === %q", m.text))
		u.point("#input", "")
		u.page.press("ArrowUp", 0)
		u.room.editing, u.room.edited = m, m.text
		u.checkScreen()
		return
	}
}

func (u *randomUser) pickEmoji() {
	u.awaitConnection()
	u.write()
	u.point("#add-emoji", "")
	u.point(".emoji.all button", "🚀")
	*u.room.input() += "🚀"
}

// writeBold formats a word with the composer's buttons.
func (u *randomUser) writeBold() {
	u.write()
	if u.page.eval("$('#add-format').checkVisibility()") == "false" {
		u.point("#more-tools", "")
	}
	u.point("#add-format", "")
	u.point("[data-style=bold]", "")
	u.typeKeys("bold")
	u.point("[data-style=bold]", "")
	u.point("#add-format", "")
	u.typeKeys(" ")
	*u.room.input() += "**bold** "
}

func (u *randomUser) cancel() {
	u.point("#context button", "")
	u.room.editing, u.room.replyTo = nil, 0
}

// The browser and its link

// reload reloads the page, perhaps with unsent messages. Attachments do not survive that, and the browser warns of it.
func (u *randomUser) reload() {
	u.awaitUploads()
	u.link.switchTo(u.gateway)
	u.page.reload()
	for _, r := range u.rooms {
		r.files = nil
	}
	u.wasCut = true
	u.awaitConnection()
}

// changeDevice switches between a wide window with a mouse and a narrow touch screen.
func (u *randomUser) changeDevice() {
	u.phone = !u.phone
	if u.phone {
		u.page.resize(390, 844)
	} else {
		u.page.resize(1280, 800)
	}
	u.expect("the new layout", fmt.Sprint("matchMedia('(pointer: coarse)').matches === ", u.phone))
	u.leaveRoomList()
}

func (u *randomUser) changeDelay() {
	delay := time.Duration(pickOne(u, 0, 30, 100, 300)) * time.Millisecond
	u.note("  up to %v", delay)
	u.link.setDelay(delay)
}

func (u *randomUser) stallLink() {
	u.link.stall(time.Duration(300+u.random.IntN(1200)) * time.Millisecond)
	andWrite((*randomUser).chooseInList)(u)
}

func (u *randomUser) cutLink() {
	u.link.cut()
	u.wasCut = true
}

// goOffline cuts the link until an action requires the server.
func (u *randomUser) goOffline() {
	u.link.unplug()
	u.wasCut = true
	u.writeAndSend()
	andWrite((*randomUser).chooseInList)(u)
}

// loseResponse sends a message whose acknowledgement never arrives.
func (u *randomUser) loseResponse() {
	u.awaitConnection()
	u.awaitUploads()
	u.link.set(dropResponses)
	u.writeAndSend()
	u.awaitStored()
	u.link.set(networkUp)
	u.cutLink()
}
