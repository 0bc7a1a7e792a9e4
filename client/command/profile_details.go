package command

import (
	"context"
	"regexp"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/timetext"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/comms/profiletext"
	"positivity-exchange/resources/zones"
)

// This file sets and describes a user's status, job title and local time.

// statusEnd matches the last word of a status that may introduce its end time.
var statusEnd = regexp.MustCompile(`(?i)^(.*\S)\s+(until|for)\s+(.+)$`)

// parseStatus parses "TEXT", "TEXT until TIME" and "TEXT for DELAY". Words that are no time belong to the text.
func parseStatus(args string, now time.Time) (profiletext.Status, error) {
	status := profiletext.Status{Text: syntax.Content(args)}
	if m := statusEnd.FindStringSubmatch(status.Text); m != nil {
		when := m[3]
		if strings.EqualFold(m[2], "for") {
			when = "in " + when
		} else if strings.EqualFold(when, "today") { // A day alone means its morning.
			when = "23:59"
		}
		if timetext.IsTime(when, now) {
			until, err := timetext.Future(when, now)
			if err != nil {
				return status, err
			}
			status = profiletext.Status{Text: m[1], Until: until.UnixMilli()}
		}
	}
	return status, comms.CheckFact(comms.Fact{Key: profiletext.StatusKey, Value: status.Value()})
}

// describeEnd returns when a status ends, in the location of now, or "" if it does not.
func describeEnd(until int64, now time.Time, clock string) string {
	if until == 0 {
		return ""
	}
	return "until " + strings.TrimPrefix(FormatDue(time.UnixMilli(until), now, clock), "today ")
}

// DescribeStatus returns a status with its end time.
func DescribeStatus(s profiletext.Status, now time.Time, clock string) string {
	return strings.TrimSpace(textio.OneLine(s.Text) + " " + describeEnd(s.Until, now, clock))
}

// ProfileDetails is what a user has told about themselves, as text. Any field may be empty.
type ProfileDetails struct{ Status, Job, LocalTime string }

// DescribeProfile returns the details in a response, for a reader in the location of now.
func DescribeProfile(u comms.UserStatus, now time.Time, clock string) ProfileDetails {
	details := ProfileDetails{Job: textio.OneLine(u.Job)}
	if u.Until == 0 || u.Until > now.UnixMilli() {
		details.Status = DescribeStatus(profiletext.Status{Text: u.Text, Until: u.Until}, now, clock)
	}
	if zone := zones.Load(u.Zone); zone != nil {
		if now.In(zone).Day() != now.Day() {
			clock = "Mon " + clock
		}
		details.LocalTime = now.In(zone).Format(clock) + " local time"
	}
	return details
}

func (d ProfileDetails) String() string { return textio.JoinParts(d.Status, d.LocalTime, d.Job) }

// resolveStatus describes /status. The time comes first, because a narrow screen cuts off the end.
func (r Resolver) resolveStatus(args string) pending.Intent {
	if args == "" || strings.EqualFold(args, "off") {
		return pending.Intent{}
	}
	now := r.State.Now.In(r.Zone)
	status, err := parseStatus(args, now)
	switch {
	case err != nil:
		return refusal("%v", err)
	case status.Until == 0:
		return pending.Intent{Does: "Set your status, with no end time: " + quote(status.Text)}
	}
	return pending.Intent{Does: "Set your status " + describeEnd(status.Until, now, r.Clock) + ": " + quote(status.Text)}
}

// runStatus implements /status, which shows, sets or clears the user's status.
func runStatus(s Program, args string) bool {
	now := s.Now()
	switch current := profiletext.CurrentStatus(s.State().Personal.Value(profiletext.StatusKey), now); {
	case strings.EqualFold(args, "off"):
		return setProfileDetail(s, comms.Fact{Key: profiletext.StatusKey}, "cleared your status")
	case args == "" && current.Text == "":
		s.Say("you have no status; /status at lunch until 1pm sets one")
		return true
	case args == "":
		s.Say("your status is: %s", DescribeStatus(current, now, WithZone(s.ClockLayout())))
		return true
	}
	status, err := parseStatus(args, now)
	if err != nil {
		s.Say("%v", err)
		return false
	}
	fact := comms.Fact{Key: profiletext.StatusKey, Value: status.Value()}
	return setProfileDetail(s, fact, "your status is: "+DescribeStatus(status, now, WithZone(s.ClockLayout())))
}

// setJob implements /profile job.
func setJob(p Program, job string) bool {
	if job == "off" {
		return setProfileDetail(p, comms.Fact{Key: profiletext.JobKey}, "removed your job title")
	}
	return setProfileDetail(p, comms.Fact{Key: profiletext.JobKey, Value: job}, "your job title is "+job)
}

// shareLocalTime implements /profile time.
func shareLocalTime(p Program, shares bool) bool {
	if !shares {
		return setProfileDetail(p, comms.Fact{Key: profiletext.ZoneKey}, "your local time is hidden")
	}
	zone := p.ZoneName()
	if zone == "" {
		p.Say("%v", timetext.ErrNoZone)
		return false
	}
	return setProfileDetail(p, comms.Fact{Key: profiletext.ZoneKey, Value: zone}, "other users see your local time in "+zone)
}

// setProfileDetail stores a setting of the personal room, and then shows the confirmation.
func setProfileDetail(p Program, fact comms.Fact, confirmation string) bool {
	st := p.State()
	if err := comms.CheckFact(fact); err != nil {
		p.Say("%v", err)
		return false
	}
	if !p.Has(syntax.NeedsSession, "") {
		p.Say("changing your profile requires a connection; try again after reconnecting")
		return false
	}
	opts := QueryOptions{Notice: true, Changes: comms.PersonalRoom(st.User), Timeout: OutageTimeout}
	p.Query(opts, func(ctx context.Context, s *client.Session) (Lines, error) {
		if !s.Own() {
			return nil, guestsLack(st, "profile")
		}
		return oneLine(confirmation), s.SetFact(ctx, comms.PersonalRoom(s.User()), fact)
	})
	return true
}
