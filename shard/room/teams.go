package room

import (
	"slices"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// IsTeam reports whether @ and the room's name mentions its members; see comms.FactTeam.
func (f *Facts) IsTeam() bool { return f.Set[comms.FactTeam] != "" && !f.Archived() && !f.Closed() }

// checkTeam returns why a person cannot make the room a team, or nil.
func (f *Facts) checkTeam(person *Person) error {
	switch {
	case comms.IsPrivate(f.Room):
		return NotAllowed("only a public room can be a team")
	case person.Standing != nil && !person.Standing.Private():
		return NotAllowed("teams require a private server, because anyone could join them")
	}
	return nil
}

// WithTeams returns a new message with the teams that it mentions.
func WithTeams(rec roomlog.Record, teams comms.Teams) roomlog.Record {
	if len(teams.All()) == 0 {
		return rec
	}
	text, fields := splitMessage(rec)
	return joinMessage(rec, text, fields.WithTeams(teams))
}

// AddEditedTeams completes the result of DecideChange for an edit whose text mentions teams. The message and the edit's
// record get those that are new. An edit notifies no large team, as it cannot be an @channel either.
func AddEditedTeams(edit, before, after *roomlog.Record, mentioned comms.Teams) {
	known := comms.UnquotedAtNames(before.Body())
	added := slices.DeleteFunc(slices.Clone(mentioned.Small), func(team string) bool { return slices.Contains(known, team) })
	if len(added) == 0 {
		return
	}
	text, fields := splitMessage(*edit)
	edit.Content = comms.JoinContent(text, fields.WithTeams(comms.Teams{Small: added}))
	text, fields = splitMessage(*after)
	teams := fields.Teams()
	teams.Small = append(teams.Small, added...)
	after.Content = comms.JoinContent(text, fields.WithTeams(teams))
}

// mayNotifyMany is a quick test for the messages that have one of the fields that withoutAudience removes.
func mayNotifyMany(rec *roomlog.Record) bool {
	hasFields := rec.Kind == roomlog.KindAnswer || rec.Kind == roomlog.KindChanged
	return hasFields && (strings.Contains(rec.Content, "@") || strings.Contains(rec.Content, "＠"))
}

// withoutAudience returns a new message without the fields that tell whom it notifies. They depend on the moment at which
// a shard accepts the message, so they may differ between its copies.
func withoutAudience(rec roomlog.Record) roomlog.Record {
	if rec.Kind != roomlog.KindAnswer || !mayNotifyMany(&rec) {
		return rec
	}
	text, fields := splitMessage(rec)
	if rest := fields.WithoutAudience(); rest != fields {
		return joinMessage(rec, text, rest)
	}
	return rec
}
