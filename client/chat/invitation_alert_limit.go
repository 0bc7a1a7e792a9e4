package chat

import (
	"slices"
	"time"
)

// Anyone can invite a user to any number of private rooms, so invitations ring the bell at a limited rate. The overall
// limit covers a sender with many accounts.
const (
	alertsPerSender    = 3
	senderAlertWindow  = time.Hour
	alertsOverall      = 10
	overallAlertWindow = 10 * time.Minute
)

// invitationAlerts holds the recent alerts for invitations.
type invitationAlerts []invitationAlert

// invitationAlert is one bell and desktop notification for an invitation.
type invitationAlert struct {
	sender string
	at     time.Time
}

// allow reports whether an invitation from the sender may alert the user now, and records the alert if so.
func (alerts *invitationAlerts) allow(sender string, now time.Time) bool {
	*alerts = slices.DeleteFunc(*alerts, func(a invitationAlert) bool { return now.Sub(a.at) >= senderAlertWindow })
	fromSender, overall := 0, 0
	for _, a := range *alerts {
		if a.sender == sender {
			fromSender++
		}
		if now.Sub(a.at) < overallAlertWindow {
			overall++
		}
	}
	if fromSender >= alertsPerSender || overall >= alertsOverall {
		return false
	}
	*alerts = append(*alerts, invitationAlert{sender, now})
	return true
}
