package payload

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// An outage is one period in which one alert fires. Each outage belongs to the message that announced it, and only
// that message is edited when the outage changes. The room is the only state that routers share, so a message records
// its outage IDs itself: the first in its key and, if it covers several alerts, all of them in its list.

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
	// Text is a new message, or "". If not all new alerts fit, the next plan has the rest.
	Text string
	// Key identifies the new message within its group. Routers that plan the same message compute the same key.
	Key string
	// Edits has new texts for stored messages, by sequence.
	Edits map[uint64]string
}

// Plan compares the notification with the stored messages of its group, which are ordered by sequence.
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
		// A resolved message is final, except for an alert that was silenced when the others resolved.
		if Fires(m.Text) || slices.ContainsFunc(alerts, func(a *alert) bool { return index.byOutage[a.outage].mark == markUnknown }) {
			if text := g.render(alerts, *m); text != m.Text {
				plan.Edits[m.Seq] = text
			}
		}
	}
	if len(fresh) > 0 {
		previous := uint64(0) // an outage is announced again if its message was resolved, deleted or removed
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

// firstOutage returns the outage ID in the key. In messages from releases without outage IDs it is shorter: the Unix time
// at which the group began to fire, in base 36.
func (m *AlertMessage) firstOutage() string {
	id, _, _ := strings.Cut(m.Key, ".")
	return id
}

// outageReference is an outage in a stored message.
type outageReference struct {
	message *AlertMessage
	mark    string
}

// outageIndex has the newest mention of each outage and each label set.
type outageIndex struct {
	byOutage, byLabels map[string]outageReference
	legacy             *AlertMessage // the newest message without outage IDs, which covers its whole group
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

// announcingMessage returns the message that has announced an alert's outage, or nil if it needs a new message.
func (index outageIndex) announcingMessage(a *alert) *AlertMessage {
	m := index.byOutage[a.outage].message
	if similar, ok := index.byLabels[a.outage[:halfID]]; m == nil && ok && !a.firing {
		// A sender that has restarted, or has merged two sources, reports the end with another start time.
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
