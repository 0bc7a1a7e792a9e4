package comms

import (
	"slices"
	"strings"
)

// MaxSmallTeam is the most members that a team can have before the limits of @channel apply to mentioning it.
const MaxSmallTeam = 50

// Names of the message fields that list teams, separated by spaces.
const (
	fieldTeams      = "teams"
	fieldLargeTeams = "large_teams"
)

const fieldUnnotified = "unnotified"

// Teams are the teams that a message mentions; see FactTeam. The shard determines them when it accepts the message.
type Teams struct {
	Small []string
	Large []string // those with more than MaxSmallTeam members
}

// All returns the names of the teams' rooms.
func (t Teams) All() []string { return slices.Concat(t.Small, t.Large) }

// In returns those of the teams that a text mentions.
func (t Teams) In(text string) Teams {
	if len(t.All()) == 0 {
		return t
	}
	names := UnquotedAtNames(text)
	isGone := func(team string) bool { return !slices.Contains(names, team) }
	return Teams{slices.DeleteFunc(slices.Clone(t.Small), isGone), slices.DeleteFunc(slices.Clone(t.Large), isGone)}
}

// Teams returns the teams that a message mentions. A team remains after an edit as long as the text mentions it.
func (f Fields) Teams() Teams {
	if !f.mayHave(fieldTeams) {
		return Teams{}
	}
	return Teams{strings.Fields(f.Text(fieldTeams)), strings.Fields(f.Text(fieldLargeTeams))}
}

// WithTeams returns f with its teams replaced.
func (f Fields) WithTeams(t Teams) Fields {
	if f.mayHave(fieldTeams) {
		members, _ := f.members()
		f = fieldsWithout(members, func(name string) bool { return name == fieldTeams || name == fieldLargeTeams })
	}
	if len(t.Small) > 0 {
		f = f.With(fieldTeams, strings.Join(t.Small, " "))
	}
	if len(t.Large) > 0 {
		f = f.With(fieldLargeTeams, strings.Join(t.Large, " "))
	}
	return f
}

// Unnotified returns why a message's @here, @channel or large team notifies nobody, or "". A shard stores the message of a
// webhook and a program's output in this form, instead of rejecting it. An edit removes the field.
func (f Fields) Unnotified() string {
	if !f.mayHave(fieldUnnotified) {
		return ""
	}
	return f.Text(fieldUnnotified)
}

// WithUnnotified returns f without its @here, @channel and large teams, and with the reason for that.
func (f Fields) WithUnnotified(reason string) Fields {
	return f.WithoutAudience().WithTeams(Teams{Small: f.Teams().Small}).With(fieldUnnotified, reason)
}

// WithoutAudience returns f without the fields that tell whom a message notifies.
func (f Fields) WithoutAudience() Fields {
	names := []string{flagHere, flagEveryone, fieldTeams, fieldLargeTeams, fieldUnnotified}
	if !slices.ContainsFunc(names, f.mayHave) {
		return f
	}
	members, _ := f.members()
	return fieldsWithout(members, func(name string) bool { return slices.Contains(names, name) })
}
