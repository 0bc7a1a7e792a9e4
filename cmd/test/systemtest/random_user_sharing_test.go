package systemtest

import (
	"fmt"

	"positivity-exchange/comms/linktext"
)

// share posts a link in #general from a message's menu. The draft and the room stay.
func (u *randomUser) share() {
	seq := u.pickMessage("")
	if seq == 0 {
		return
	}
	u.pointAtMessage(seq, ".toolbar [data-panel=message]")
	u.point("dialog [data-panel=share]", "")
	u.point(`dialog [data-text="#general"]`, "")
	comment := u.unique("look at this ")
	u.typeKeys(comment)
	u.page.press("Enter", 0)
	link := linktext.Permalink(u.page.eval("location.origin"), u.room.name, seq)
	for _, r := range u.rooms {
		if r.name == "general" {
			r.sent = append(r.sent, &userMessage{text: comment + "\n" + link})
		}
	}
	u.awaitStored()
	// The page does not repeat a command whose outcome is lost with the connection.
	u.expect("the outcome", "!JSON.stringify(localStorage).includes('/share')")
}

func (u *randomUser) pasteRichText() {
	u.awaitConnection() // The first paste loads a script.
	u.write()
	u.page.paste("run <code>make</code> ", "run make ", 0)
	*u.room.input() += "run `make` "
	u.expect("the pasted text", fmt.Sprintf("$('#input').value === %q", *u.room.input()))
}
