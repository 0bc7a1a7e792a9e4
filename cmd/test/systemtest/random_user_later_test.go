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
	for _, list := range []string{"mentions", "threads", "later"} {
		u.page.eval("$('nav [data-panel=" + list + "]').click()") // On a phone, the room covers these buttons.
	}
	u.point(fmt.Sprintf(`[data-do=done][data-text$="/%d"]`, seq), "")
	u.expect("nothing left to do", "!$('[data-do=done]')")
	u.point("#search [data-do=close-search]", "")
}
