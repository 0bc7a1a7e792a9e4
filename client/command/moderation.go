package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// roleWords maps the actions of ModerationFacts to the role values that they set.
var roleWords = map[string]string{
	"owner": comms.RoleOwner, "member": comms.RoleMember, "none": "",
	"mute": comms.RoleMuted, "unmute": comms.LiftMute, "ban": comms.RoleBanned, "unban": comms.LiftBan,
}

// choiceAction is an action of ModerationFacts that sets a key to one of a few values.
type choiceAction struct {
	key    string
	values map[string]string // by the action's arguments
	usage  string            // follows the action's name in the error for other arguments
}

var choiceActions = map[string]choiceAction{
	"archive":   {key: comms.FactArchived, values: map[string]string{"": "yes"}},
	"unarchive": {key: comms.FactArchived, values: map[string]string{"": ""}},
	"close":     {key: comms.FactClosed, values: map[string]string{"": "yes"}},
	"describe": {
		comms.FactTopics, map[string]string{"owners": "owners", "everyone": "", "everybody": ""},
		"requires one of these values: owners, everyone",
	},
	"reactions": {
		comms.FactReactions, map[string]string{"everyone": "yes", "posters": ""},
		"requires one of these values: everyone, posters",
	},
	"pinning": {
		comms.FactPinners, map[string]string{"posters": "posters", "owners": ""},
		"requires one of these values: owners, posters",
	},
	"team": {comms.FactTeam, map[string]string{"on": "yes", "off": ""}, "requires one of these values: on, off"},
	"publish": {
		comms.FactPage, map[string]string{"": comms.PageQuiet, "search": comms.PageFound, "off": comms.PageNone, "no": comms.PageNone},
		"accepts no argument (publish the room), search (publish it and allow search engines) or off (unpublish it)",
	},
}

// ModerationFacts translates a moderation action, such as ban or speak, and its arguments into room settings, which must
// be set in order. typed is the action as the user typed it, for error messages.
func ModerationFacts(typed, action string, args []string) (facts []comms.Fact, err error) {
	role, isRole := roleWords[action]
	choice := choiceActions[action]
	value, isChoice := choice.values[strings.Join(args, " ")]
	switch {
	case isChoice:
		facts = []comms.Fact{{Key: choice.key, Value: value}}
	case choice.usage != "":
		err = errors.New(typed + " " + choice.usage)
	case isRole:
		facts, err = roleFacts(typed, role, args)
	case action == "speak" || action == "guests":
		facts, err = postingPolicyFacts(typed, args)
	case action == "slow":
		facts, err = slowModeFacts(typed, args)
	case action == "retention" || action == "history":
		facts, err = retentionFacts(typed, args)
	case action == "title":
		facts, err = titleFacts(typed, args)
	default:
		err = fmt.Errorf("unknown room action %q", strings.Join(append([]string{typed}, args...), " "))
	}
	for _, fact := range facts {
		if err := comms.CheckFact(fact); err != nil {
			return nil, err
		}
	}
	return facts, err
}

// roleFacts returns the settings that give a user a role, optionally for a limited time.
func roleFacts(typed, role string, args []string) ([]comms.Fact, error) {
	if len(args) == 0 || len(args) > 2 {
		return nil, errors.New(typed + " requires a username")
	}
	user := state.NormalizeUser(args[0])
	facts := []comms.Fact{{Key: comms.FactRole + user, Value: role}}
	if len(args) == 1 {
		return facts, nil
	}
	lasts, ok := comms.ParseTime(args[1])
	if !ok || role != comms.RoleBanned && role != comms.RoleMuted {
		return nil, errors.New(typed + " requires a username; only bans and mutes accept a duration, such as 10m, 1h or 2d")
	}
	return append(facts, comms.Fact{Key: comms.FactUntil + user, Value: "+" + strconv.FormatInt(lasts.Milliseconds(), 10)}), nil
}

// postingPolicyFacts returns the setting for who may post in a room.
func postingPolicyFacts(typed string, args []string) ([]comms.Fact, error) {
	values := map[string]string{
		"everyone": comms.SpeakAll, "everybody": comms.SpeakAll, "yes": comms.SpeakAll,
		"accounts": comms.SpeakNames, "names": comms.SpeakNames, "no": comms.SpeakNames,
		"known": comms.SpeakKnown, "members": comms.SpeakMembers,
	}
	fact := comms.Fact{Key: comms.FactGuests}
	if len(args) == 2 && args[0] == "known" {
		if age, ok := comms.ParseTime(args[1]); ok {
			fact.Value = fmt.Sprint(comms.SpeakKnown, ":", age.Milliseconds())
			return []comms.Fact{fact}, nil
		}
	}
	value, known := values[strings.Join(args, " ")]
	if fact.Value = value; !known {
		return nil, errors.New(typed + " requires one of these values: everyone, accounts, members, known (accounts at least a day old), or known with a minimum account age, as in known 10m")
	}
	return []comms.Fact{fact}, nil
}

// slowModeFacts returns the setting for slow mode, the minimum interval between a user's messages.
func slowModeFacts(typed string, args []string) ([]comms.Fact, error) {
	value := strings.Join(args, " ")
	pause, ok := comms.ParseTime(value)
	if !ok && value != "off" && value != "no" {
		return nil, errors.New(typed + " requires an interval between messages, such as 30s, or off")
	}
	if value = ""; ok {
		value = strconv.Itoa(int(pause.Seconds()))
	}
	return []comms.Fact{{Key: comms.FactSlow, Value: value}}, nil
}

// retentionFacts returns the setting for a room's retention period.
func retentionFacts(typed string, args []string) ([]comms.Fact, error) {
	value := strings.Join(args, " ")
	keeps, ok := comms.ParseTime(value)
	if value != "off" && value != "no" && (!ok || keeps < time.Hour) {
		return nil, errors.New(typed + " requires a retention period of at least one hour, such as 12h or 30d, or off")
	}
	return []comms.Fact{{Key: comms.FactKeeps, Value: strconv.FormatInt(keeps.Milliseconds(), 10)}}, nil // "off" sets 0, which overrides the cluster's default.
}

// ExpiryWarning returns the warning to confirm before applying a setting that deletes messages, or "" if it deletes none.
func ExpiryWarning(fact comms.Fact) string {
	if fact.Key != comms.FactKeeps || comms.Keeps(fact.Value) == 0 {
		return ""
	}
	return "messages older than " + comms.InWords(comms.Keeps(fact.Value)) + " will be permanently deleted, now and as newer messages reach that age"
}

// runRetention implements /retention, which sets retention. Expiry is irreversible, so it requires a trailing "yes".
func runRetention(p Program, line syntax.Parsed) bool {
	args, confirmed := strings.CutSuffix(line.Args, " yes")
	facts, err := ModerationFacts("/retention", "retention", strings.Fields(args))
	if err == nil && !confirmed && ExpiryWarning(facts[0]) != "" {
		err = fmt.Errorf("%s; to confirm, use /retention %s yes", ExpiryWarning(facts[0]), args)
	}
	if err != nil {
		p.Say("%v", err)
		return false
	}
	p.SetFact(p.State().Active, facts[0], "")
	return true
}

// titleFacts returns the setting for a room's title.
func titleFacts(typed string, args []string) ([]comms.Fact, error) {
	switch title := cleanTitle(strings.Join(args, " ")); title {
	case "":
		return nil, errors.New(typed + " requires a title, or off to show the room's name")
	case "off":
		return []comms.Fact{{Key: comms.FactTitle}}, nil
	default:
		return []comms.Fact{{Key: comms.FactTitle, Value: title}}, nil
	}
}

// runModeration returns the implementation of a moderation command for the active room. If requiredSanction is set,
// the target user must currently have that ban, mute or membership.
func runModeration(action, requiredSanction string) func(Program, syntax.Parsed) bool {
	return func(p Program, line syntax.Parsed) bool {
		args := strings.Fields(line.Args)
		if _, isRole := roleWords[action]; isRole {
			user, duration, ok := namedUserAndTime(p, line.Args)
			if !ok {
				return false
			}
			args = strings.Fields(user + " " + duration)
		}
		facts, err := ModerationFacts("/"+line.Command, action, args)
		if err != nil {
			p.Say("%v", err)
			return false
		}
		p.SetFact(p.State().Active, facts[0], requiredSanction, facts[1:]...)
		return true
	}
}

// runMember implements /member, which gives a user the member role. In a private room it invites them.
func runMember(p Program, line syntax.Parsed) bool {
	if comms.IsPrivate(p.State().Active) {
		return runInvite(p, line)
	}
	return runModeration("member", "")(p, line)
}

// runMute implements /mute. It is rejected in private rooms: only members can read there, and the muted role would
// replace the user's member role.
func runMute(p Program, line syntax.Parsed) bool {
	if comms.IsPrivate(p.State().Active) {
		p.Say("users cannot be muted in a private room; /kick NAME removes a member")
		return false
	}
	return runModeration("mute", "")(p, line)
}

// runClean implements /purge, which deletes a user's recent messages in the active room.
func runClean(p Program, line syntax.Parsed) bool {
	user, typed, ok := namedUserAndTime(p, line.Args)
	if !ok {
		return false
	}
	lately, ok := comms.ParseTime(cmp.Or(typed, "1h"))
	if user == "" || !ok {
		p.Say("usage: /purge NAME [TIME]; /purge eve 2h deletes eve's messages of the last 2 hours (default: 1h)")
		return false
	}
	room := p.State().Active
	opts := QueryOptions{Timeout: RewriteTimeout, Notice: true, Moderates: true, Follows: comms.FactRole + user}
	p.Query(opts, func(ctx context.Context, s *client.Session) (Lines, error) {
		seqs, err := s.SaidBy(ctx, room, user, time.Now().Add(-lately))
		if err != nil || len(seqs) == 0 {
			return oneLine(user + " has no recent messages in this room"), err
		}
		return oneLine(fmt.Sprintf("messages from %s deleted: %d", user, len(seqs))), s.Delete(ctx, room, seqs...)
	})
	return true
}
