package systemtest

import (
	"slices"

	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
)

// This file has the random user's actions in the dialogs about users.

// groupTitle is the title of the group that the random user starts.
const groupTitle = "bob, dave-2"

// openInRoomList opens a dialog with a button of the room list.
func (u *randomUser) openInRoomList(panel string) {
	u.awaitConnection()
	u.showRoomList()
	u.point("nav [data-panel="+panel+"]", "")
}

// chooseInProfile opens a direct conversation from People.
func (u *randomUser) chooseInProfile() {
	colleague := pickOne(u, "bob", "dave-2", offlineColleague)
	u.openInRoomList("directory")
	u.typeKeys(colleague)
	u.page.press("Enter", 0)
	u.expect("the colleague's status", findElement("dialog .profile", "line")) // online or offline
	u.point("dialog a", "Send a direct message")
	u.chose(u.roomAt("#" + comms.Conversation(randomUserName, colleague)))
}

// chooseGroup picks two colleagues in New message. Only the first time creates a room.
func (u *randomUser) chooseGroup() {
	u.openInRoomList("direct")
	u.point("dialog [data-panel=group]", "")
	for _, colleague := range []string{"dave-2", "bob"} {
		u.typeKeys(colleague)
		u.page.press("Enter", 0)
		u.expect(colleague+" to be chosen", findElement(".picked", colleague))
	}
	u.point("dialog button", "Start conversation")
	i := slices.IndexFunc(u.rooms, func(r *userRoom) bool { return r.title == groupTitle })
	if i < 0 {
		i, u.rooms = len(u.rooms), append(u.rooms, &userRoom{title: groupTitle, colleague: "bob"})
		u.until("the new group", func() bool {
			u.rooms[i].name = u.page.eval("location.hash.slice(1)")
			return group.HasName(u.rooms[i].name)
		})
	}
	u.chose(u.rooms[i])
	u.checkScreen() // The user waits for any unfinished work in the group.
}

// changeDisplayName must leave the room and its draft alone.
func (u *randomUser) changeDisplayName() {
	u.openInRoomList("account")
	u.expect("the devices", findElement("dialog", "this browser"))
	u.point("dialog button", "Edit profile")
	u.point("dialog form input", "")
	u.page.eval("$('dialog form input').select()")
	name := u.unique("Ada Ñ ")
	u.typeKeys(name)
	u.page.press("Enter", 0)
	u.until("the new name", func() bool { return u.page.eval("$('#me b').textContent") == name })
}
