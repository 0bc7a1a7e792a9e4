package systemtest

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// This file has the routes by which the random user chooses a room.

// otherRoom picks a room other than the current one. Unless unlisted is true, the room list has it.
func (u *randomUser) otherRoom(unlisted bool) *userRoom {
	return pickOne(u, slices.DeleteFunc(slices.Clone(u.rooms), func(r *userRoom) bool {
		return r == u.room || !r.listed && !unlisted
	})...)
}

// roomAt returns the room that a link leads to.
func (u *randomUser) roomAt(link string) *userRoom {
	address, err := url.Parse(link)
	u.must(err)
	i := slices.IndexFunc(u.rooms, func(r *userRoom) bool { return r.name == address.Fragment })
	if i < 0 {
		u.t.Fatalf("the page links to a room that the user never asked for: %s", link)
	}
	return u.rooms[i]
}

func (u *randomUser) chose(r *userRoom) {
	u.note("  chose %s", r.name)
	u.room = r
	r.listed = true
}

func (u *randomUser) showRoomList() {
	if !u.sees("$('#rooms').checkVisibility()") {
		u.point("#back", "")
	}
}

func (u *randomUser) chooseInList() { u.clickRoom(u.otherRoom(false)) }

// clickRoom chooses a room in the room list. Sometimes a message arrives while the mouse button is down.
func (u *randomUser) clickRoom(r *userRoom) {
	var opts mouseOptions
	if u.oneIn(3) {
		opts.whileHeld = func() {
			postAll(u.t, u.colleagues["bob"], "general", "a moment, please")
			time.Sleep(100 * time.Millisecond)
		}
	}
	u.showRoomList()
	link := fmt.Sprintf("$$('#rooms a').find(a => decodeURIComponent(a.hash) === %q)", "#"+r.name)
	u.until(r.name+" in the room list", func() bool { return u.tryPoint(link, opts) })
	u.chose(r)
}

func (u *randomUser) chooseNeighbour() {
	u.awaitListed()
	key, step := "ArrowDown", 1
	if u.oneIn(2) {
		key, step = "ArrowUp", -1
	}
	// The list can change at any time, so it is read when the key arrives.
	u.page.eval(`addEventListener('keydown', () => window.roomLinks = $$('#rooms a').map(a => a.href), {capture: true, once: true})`)
	u.page.press(key, withAlt)
	var links []string
	u.must(json.Unmarshal([]byte(u.page.eval("roomLinks")), &links))
	current := slices.IndexFunc(links, func(link string) bool { return u.roomAt(link) == u.room })
	u.chose(u.roomAt(links[(current+step+len(links))%len(links)]))
}

// awaitListed waits until the room list has the current room, which the user may have just joined.
func (u *randomUser) awaitListed() {
	u.expect(u.room.name+" in the room list",
		fmt.Sprintf("$$('#rooms a').some(a => decodeURIComponent(a.hash) === %q)", "#"+u.room.name))
}

// goBack presses the browser's Back button, unless that would leave px.
func (u *randomUser) goBack() {
	var history struct {
		CurrentIndex int
		Entries      []struct {
			ID  int
			URL string
		}
	}
	u.page.call(u.page.session, "Page.getNavigationHistory", nil, &history)
	previous := history.Entries[max(history.CurrentIndex-1, 0)]
	if history.CurrentIndex == 0 || !strings.HasPrefix(previous.URL, u.link.url+"/#") {
		return
	}
	if u.sees("history.state === 'closed'") { // Back would take two steps; the test of threads covers that.
		return
	}
	u.page.eval("window.wentBack = false; addEventListener('popstate', () => setTimeout(() => wentBack = true), {once: true})")
	u.page.do("Page.navigateToHistoryEntry", params{"entryId": previous.ID})
	u.expect("the previous page", "wentBack")
	if !u.sees("history.state === 'list'") { // The step that opened a phone's room list does not change the room.
		u.chose(u.roomAt(previous.URL))
	}
	u.leaveRoomList()
}

// leaveRoomList chooses a room if the room list covers the conversation.
func (u *randomUser) leaveRoomList() {
	if !u.sees("$('#input').checkVisibility()") {
		u.chooseInList()
	}
}

func (u *randomUser) chooseByCommand() {
	r := u.otherRoom(true)
	command := "/join "
	if r.isDirect() || r.title == groupTitle {
		command = "/dm "
	}
	if command == "/dm " && u.room.files != nil { // The page would reject it.
		return
	}
	u.focusInput()
	u.typeKeys(command + strings.ReplaceAll(r.title, " ", ""))
	u.submit(true)
	u.chose(r)
	u.needsServer = true
	if *r.input() != "" || r.files != nil || r.replyTo != 0 {
		u.checkScreen() // The user waits for the unfinished work in order to continue it.
	}
}

// typeInSwitcher opens the "Go to" dialog and types a query.
func (u *randomUser) typeInSwitcher(query string) {
	if u.phone {
		u.showRoomList()
		u.point("nav [data-panel=rooms]", "")
	} else {
		u.page.press("k", withCtrl)
	}
	u.typeKeys(query)
}

// awaitListing waits until the dialog lists something with the given text.
func (u *randomUser) awaitListing(text string) {
	u.link.switchTo(u.gateway)
	u.expect(text+" in the dialog", findElement("dialog .list", text))
}

const dialogIsClosed = "!$('dialog[open]')"

func (u *randomUser) chooseInSwitcher() { u.switchTo(u.otherRoom(true)) }

func (u *randomUser) chooseOfflineColleague() {
	u.switchTo(u.roomAt("#" + comms.Conversation(randomUserName, offlineColleague)))
}

func (u *randomUser) switchTo(r *userRoom) {
	u.typeInSwitcher(r.title)
	if u.oneIn(2) {
		u.awaitListing(r.shown())
	}
	u.page.press("Enter", 0)
	u.expect("the dialog to close", dialogIsClosed)
	u.needsServer = !r.listed
	u.chose(r)
}

// mistypeInSwitcher presses Enter on a name that matches nothing, and then returns to the room.
func (u *randomUser) mistypeInSwitcher() {
	title, _, _ := strings.Cut(u.otherRoom(true).title, ",") // The dialog would convert a group's title to a room name.
	at := 1 + u.random.IntN(len(title))
	typo := title[:at] + "qz" + title[at:]
	u.typeInSwitcher(typo)
	if u.oneIn(2) {
		u.awaitListing(typo)
	}
	u.page.press("Enter", 0)
	u.expect("the result for "+typo, dialogIsClosed+" || "+findElement("dialog .list", typo))
	if u.sees(dialogIsClosed) {
		u.link.switchTo(u.gateway)
		u.expect("the failure", "$('#composer').dataset.destination === 'failed'")
		u.point("#return", "")
	} else {
		u.page.press("Escape", 0)
		u.expect("the dialog to close", dialogIsClosed)
	}
	u.needsServer = true
	u.leaveRoomList()
}

func (u *randomUser) createRoom() {
	name := u.unique("project-")
	u.awaitConnection()
	u.typeInSwitcher(name)
	u.public = append(u.public, name)
	u.point("dialog button", "Create the room "+name)
	u.rooms = append(u.rooms, &userRoom{name: name, title: name, colleague: "bob"})
	u.chose(u.rooms[len(u.rooms)-1])
}

func (u *randomUser) createRoomInDialog() {
	title := u.unique("Product Launch ")
	name := strings.ReplaceAll(strings.ToLower(title), " ", "-")
	u.awaitConnection()
	u.showRoomList()
	u.point("[data-panel=create]", "")
	u.typeKeys(title)
	u.public = append(u.public, name)
	u.point("dialog button", "Create the room "+title)
	u.rooms = append(u.rooms, &userRoom{name: name, title: name, heading: title, colleague: "bob"})
	u.chose(u.rooms[len(u.rooms)-1])
}

// chooseByLink clicks the name of another room in a colleague's message.
func (u *randomUser) chooseByLink() {
	r, colleague := u.otherRoom(true), u.colleagues[u.room.colleague]
	if r.isDirect() || r.title == groupTitle || colleague == nil {
		return
	}
	u.awaitConnection()
	seq := postAll(u.t, colleague, u.room.name, "see #"+r.title)
	u.point(fmt.Sprintf(`#rows > [data-seq="%d"] .reference`, seq), "")
	u.chose(r)
	u.needsServer = true
	u.checkScreen()
}
