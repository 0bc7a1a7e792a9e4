package accounts

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// An operator who recovers an account can use the recovery code. Such a recovery therefore leaves marks that the
// account cannot remove: in its entry, and in each private room that it enters afterwards.

const (
	// recoveryLifetime is how long the code of a recovery by an operator is valid.
	recoveryLifetime = 4 * time.Hour
	// recoveryMarkLifetime is how long a recovery shows on the profile, and restricts exports.
	recoveryMarkLifetime = 30 * 24 * time.Hour

	tokenRecovered = "recovered:" // followed by TIME:OPERATOR
)

// ErrRecentlyRecovered rejects an export by an account that an operator has recently recovered. An export reads
// storage directly, so it would leave no notice in private rooms.
var ErrRecentlyRecovered = &comms.Error{
	Code:    comms.CodeNotAllowed,
	Message: "an operator recovered this account within the last 30 days, so exporting its data requires the cluster secret",
}

// recoverAccount revokes all access to the account, and sets the recovery code. If the operator c.By asks for that, it
// also marks the entry.
func (d *Directory) recoverAccount(e *Entry, c comms.ChangeName, now time.Time) error {
	if c.Code != e.codeHash {
		d.stopBots(e, now)
	}
	switch {
	case e.Owner != "":
		return notAllowed(e.Name + " is a bot, and cannot be recovered; its owner can create a new token")
	case c.By == "":
		return e.changeDevices(c, now)
	case e.Operator:
		return notAllowed("recovering an operator's account requires the cluster secret")
	case d.settings().signOn.IsOn():
		return notAllowed("this server requires single sign-on, so recovering accounts requires the cluster secret")
	case !d.settings().recovery:
		return notAllowed("recovering accounts on this server requires the cluster secret; to let operators do it, run px access --recovery operators")
	case e.isBlocked():
		return notAllowed(e.Name + " is blocked, and cannot be recovered")
	case e.WebhookOnly:
		return notAllowed(e.Name + " exists only for webhooks, and cannot be recovered")
	case e.Claimed && c.Code == e.codeHash && len(e.Devices) == 0: // A retry after a lost response.
		return nil
	}
	if err := e.changeDevices(c, now); err != nil {
		return err
	}
	// Rooms compare the times of recoveries, so each must be later than the last, even if clocks differ.
	at := max(now.UnixMilli(), e.lastRecovery().Time+1)
	// Keep one mark per operator. A limit on their total would let an operator push out the mark of another.
	others := slices.DeleteFunc(slices.Clone(e.Recoveries), func(r comms.Recovery) bool { return r.By == c.By })
	e.Recoveries = append(others, comms.Recovery{By: c.By, Time: at})
	e.codeExpires = time.UnixMilli(at).Add(recoveryLifetime)
	e.codeCreator = d.creatorOf(c)
	e.provisional = false // Unregistering would erase the marks.
	return nil
}

// lastRecovery returns the newest recovery by an operator, or zero if there was none.
func (e *Entry) lastRecovery() comms.Recovery {
	if len(e.Recoveries) == 0 {
		return comms.Recovery{}
	}
	return e.Recoveries[len(e.Recoveries)-1]
}

// recentRecovery is like lastRecovery, but ignores a recovery that is older than recoveryMarkLifetime.
func (e *Entry) recentRecovery(now time.Time) comms.Recovery {
	if last := e.lastRecovery(); now.Sub(time.UnixMilli(last.Time)) < recoveryMarkLifetime {
		return last
	}
	return comms.Recovery{}
}

// Recoveries returns each operator's latest recovery of an account, oldest first. The caller must not modify them.
func (d *Directory) Recoveries(name string) []comms.Recovery {
	e, _ := d.Entry(name)
	if e.Name != name {
		return nil
	}
	return e.Recoveries
}

// RecentlyRecovered reports whether an operator has recovered the account within the last 30 days.
func (d *Directory) RecentlyRecovered(name string, now time.Time) bool {
	e, claimed := d.Entry(name)
	return claimed && e.recentRecovery(now).By != ""
}

func encodeRecovery(r comms.Recovery) string { return fmt.Sprint(tokenRecovered, r.Time, ":", r.By) }

// parseRecovery parses the result of encodeRecovery, without its prefix.
func parseRecovery(text string) comms.Recovery {
	at, by, _ := strings.Cut(text, ":")
	ms, _ := strconv.ParseInt(at, 10, 64) // an invalid time becomes 0
	return comms.Recovery{By: by, Time: ms}
}
