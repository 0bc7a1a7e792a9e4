package systemtest

import "fmt"

// keepForLater sets a reminder from a message's menu, looks through the lists, and marks the message as done. The draft
// and the room stay.
func (u *randomUser) keepForLater() {
	seq := u.pickMessage("")
	if seq == 0 {
		return
	}
	u.pointAtMessage(seq, ".toolbar [data-panel=message]")
	u.point("dialog [data-panel=remind]", "")
	u.point("dialog button", "Tomorrow")
	u.expect("the confirmation", "!$('dialog').open")
	u.page.eval("$('nav [data-panel=mentions]').click()") // On a phone, the room covers this button.
	u.point("#search [data-panel=threads]", "")
	u.point("#search [data-panel=later]", "")
	u.point(fmt.Sprintf(`.done [data-run$="/%d done"]`, seq), "")
	u.expect("an empty list", "!$('.done')")
	u.point("#search [data-do=close-search]", "")
}
