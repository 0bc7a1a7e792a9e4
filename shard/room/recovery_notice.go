package room

import (
	"fmt"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// factRecovered is a key prefix, followed by a username. The value is the time of the newest recovery of that account
// that the room has announced, in Unix milliseconds. comms.CheckFact rejects the key, so no client can change it.
const factRecovered = "recovered."

// HasAnnounced reports whether the room has a notice about this recovery of a user's account, or about a later one.
func (f *Facts) HasAnnounced(user string, recovery comms.Recovery) bool {
	announced, _ := parseMillis(f.Set[factRecovered+user])
	return announced >= recovery.Time
}

// AnnounceRecovery queues the notice that an operator has recovered a user's account, unless the room has it by then.
// answer receives the outcome.
func (r *Room) AnnounceRecovery(user string, recovery comms.Recovery, answer func(error)) {
	q := r.systemRecord(new(bool), func() string {
		if r.facts.HasAnnounced(user, recovery) {
			return ""
		}
		day := time.UnixMilli(recovery.Time).UTC().Format("2 January 2006")
		text := fmt.Sprintf("notes that the operator %s recovered the account %s on %s, and may be able to read this conversation",
			recovery.By, user, day)
		return roomlog.SetContent(text, comms.Fact{Key: factRecovered + user, Value: fmt.Sprint(recovery.Time)})
	})
	q.change.Answer = answer
	r.queue = append(r.queue, q)
}
