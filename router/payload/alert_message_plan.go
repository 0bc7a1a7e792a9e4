package payload

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// In this package, an outage is one period in which one alert fires. Each outage belongs to the chat message that
// announced it, and only that message is edited when the alert's status changes. The room is the only state that
// routers share, so each message carries the IDs of its outages: the first in AlertMessage.Key and, if the message
// covers several alerts, all of them in the list of alerts in its text.

// AlertMessage is a message about alerts that a room has stored.
type AlertMessage struct {
	Seq     uint64
	Key     string // from AlertPlan.Key, possibly with a suffix that begins with "."
	Text    string
	Stored  time.Time
	Expired bool // retention has removed the message from the room
}

// AlertPlan lists the message to post and the edits to make so that a room reflects an alert notification.
type AlertPlan struct {
	// Text is the text of the message to post, or "" if none is needed. If the new alerts do not all fit in one
	// message, the next call of Plan covers the rest.
	Text string
	// Key identifies the new message within its group. Routers that plan the same message compute the same key.
	Key string
	// Edits has new texts for stored messages, by sequence.
	Edits map[uint64]string
}

// Plan returns the message to post and the edits to make so that the room reflects the notification g. stored holds the
// room's messages about the same alert group, ordered by sequence.
func (g *Alerts) Plan(stored []AlertMessage) AlertPlan {
	index := indexOutages(stored)
	owned := map[*AlertMessage][]*alert{}
	var fresh []*alert
	for _, a := range g.alerts {
		if m := index.announcingMessage(a); m != nil {
			owned[m] = append(owned[m], a)
		} else {
			fresh = append(fresh, a)
		}
	}
	plan := AlertPlan{Edits: map[uint64]string{}}
	for m, alerts := range owned {
		// A message whose alerts are all resolved is not edited again, except to update an alert that it marks as no
		// longer reported, for example because the alert was silenced when the others resolved.
		if Fires(m.Text) || slices.ContainsFunc(alerts, func(a *alert) bool { return index.byOutage[a.outage].mark == markUnknown }) {
			if text := g.render(alerts, *m); text != m.Text {
				plan.Edits[m.Seq] = text
			}
		}
	}
	if len(fresh) > 0 {
		// previous is the sequence of the last message that announced the same alert. It is part of the key, so that
		// the alert can be announced again if that message was resolved, deleted or removed by retention.
		previous := uint64(0)
		for _, m := range stored {
			if m.firstOutage() == fresh[0].outage {
				previous = m.Seq
			}
		}
		plan.Key = fmt.Sprint(fresh[0].outage, ".", strconv.FormatUint(previous, 36))
		plan.Text = g.render(g.limitToOneMessage(fresh), AlertMessage{Key: plan.Key})
	}
	return plan
}

// firstOutage returns the outage ID (see outageID) at the start of m.Key, which belongs to the first alert that the
// message announced. Messages from releases without outage IDs have a shorter value there: the Unix time at which the
// alert group began to fire, in base 36.
func (m *AlertMessage) firstOutage() string {
	id, _, _ := strings.Cut(m.Key, ".")
	return id
}

// outageReference locates one firing period of an alert (an outage): it holds the stored message that mentions the
// alert, and the status emoji that the message shows for it.
type outageReference struct {
	message *AlertMessage
	mark    string
}

// outageIndex finds the newest stored message that mentions an alert, either by the ID of the alert's firing period
// (its outage ID) or only by the hash of its labels.
type outageIndex struct {
	byOutage, byLabels map[string]outageReference
	legacy             *AlertMessage // newest message from a release without outage IDs; it covers its whole alert group
}

func indexOutages(stored []AlertMessage) outageIndex {
	index := outageIndex{byOutage: map[string]outageReference{}, byLabels: map[string]outageReference{}}
	for i := range stored {
		m := &stored[i]
		_, entries := parseEntries(m.Text)
		if id := m.firstOutage(); len(id) == 2*halfID {
			entries = slices.Insert(entries, 0, entry{mark: statusEmoji(Fires(m.Text)), outage: id})
		} else if len(entries) == 0 {
			index.legacy = m
		}
		for _, e := range entries {
			index.byOutage[e.outage], index.byLabels[e.outage[:halfID]] = outageReference{m, e.mark}, outageReference{m, e.mark}
		}
	}
	return index
}

// announcingMessage returns the stored message that announced the alert's current firing period (its outage), or nil if
// the alert needs a new message.
func (index outageIndex) announcingMessage(a *alert) *AlertMessage {
	m := index.byOutage[a.outage].message
	if similar, ok := index.byLabels[a.outage[:halfID]]; m == nil && ok && !a.firing {
		// The alert is resolved, and a message lists an alert with the same labels but another start time. That is the
		// same alert if the sender has restarted or has merged two sources.
		if similar.mark != markResolved || a.end.Sub(a.start) < time.Second {
			m = similar.message
		}
	}
	if old := index.legacy; m == nil && old != nil {
		since, err := strconv.ParseInt(old.firstOutage(), 36, 64)
		if err == nil && (a.start.Unix() == since || a.start.Unix() > since && a.start.Before(old.Stored)) {
			m = old
		}
	}
	if m == nil || m.Expired {
		return nil
	}
	if a.firing && !Fires(m.Text) {
		return nil // the message shows the alert as resolved, and users would not notice an edit
	}
	return m
}
