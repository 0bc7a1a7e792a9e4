package room

import (
	"cmp"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/profiletext"
)

// SetAway records whether a client in a personal room is idle; see comms.FactAway.
func (r *Room) SetAway(client *Person, away bool) {
	for person, seat := range r.seats {
		if person.isSameClient(client) {
			seat.away = away
		}
	}
}

// StatusFor returns the status of a personal room's user, as shown to asker; see comms.UserStatus.
func (r *Room) StatusFor(asker string) string {
	status := comms.StatusOffline
	if r.facts.Set[comms.FactHidden] != "" || r.facts.Set[comms.FactIgnored+asker] != "" {
		return status
	}
	for person, seat := range r.seats {
		switch {
		case person.Router, comms.PersonalRoom(person.User) != r.Name():
		case !seat.away:
			return comms.StatusOnline
		default:
			status = comms.StatusAway
		}
	}
	return status
}

// Profile returns the fields of a comms.UserStatus that the user of a personal room has set.
func (f *Facts) Profile(now time.Time) comms.UserStatus {
	status := profiletext.CurrentStatus(f.Set[profiletext.StatusKey], now)
	profile := comms.UserStatus{Text: status.Text, Until: status.Until, Job: f.Set[profiletext.JobKey]}
	if shared := f.Set[profiletext.ZoneKey]; shared != "" {
		profile.Zone = cmp.Or(f.Set[comms.FactTimeZone], shared)
	}
	return profile
}
