package chat

import (
	"fmt"
	"time"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// rewriteTimeout limits changing a multipart message. Every part counts against the shard's rate limit, so the last
// ones may be delayed into the next minute.
const rewriteTimeout = 2 * time.Minute

// restoreRejectedEdit puts a rejected /edit command back into the empty input line if the text is too long for the
// input history, where the user could otherwise recall it.
func (c *commands) restoreRejectedEdit(room string, fact comms.Fact) {
	seqs, _ := fact.Messages()
	if r := c.st.Room(room); len(fact.Value) > comms.MaxContent && r != nil && r.Draft.Empty() {
		edit := fmt.Sprintf("/edit #%d %s", seqs[0], fact.Value)
		*c.st = c.st.Update(room, func(r *state.Room) { r.Draft = r.Draft.Command(edit) })
	}
}
