package chat

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// auditWordings translates the stored descriptions of audit entries, which scripts read and so cannot change, into
// standard terms. Each pattern matches the start of a description.
var auditWordings = []struct {
	stored  *regexp.Regexp
	display string
}{
	{regexp.MustCompile(`^(block|unblock) (\S+)$`), "${1}ed $2"},
	{regexp.MustCompile(`^keep (\S+)$`), "reserved the name $1"},
	{regexp.MustCompile(`^unkeep (\S+)$`), "ended the reservation of $1"},
	{regexp.MustCompile(`^appoint (\S+)$`), "granted the operator role to $1"},
	{regexp.MustCompile(`^dismiss (\S+)$`), "revoked the operator role of $1"},
	{regexp.MustCompile(`^recover (\S+)$`), "recovered the account $1"},
	{regexp.MustCompile(`^delete (\S+)$`), "deleted the account $1"},
	{regexp.MustCompile(`^code (\S+)$`), "created a device code for $1"},
	{regexp.MustCompile(`^claim (\S+)$`), "registered the account $1"},
	{regexp.MustCompile(`^unclaim (\S+)$`), "unregistered the account $1"},
	{regexp.MustCompile(`^(?:add|admit) (\S+)$`), "added a device to the account $1"},
	{regexp.MustCompile(`^display-name (\S+)$`), "changed the display name of $1"},
	// Any other action on an account is stored as its protocol name and the username.
	{regexp.MustCompile(`^(\S+) (\S+)$`), "changed the account $2 ($1)"},
	{regexp.MustCompile(`^set the door to shut`), "set the registration policy to closed"},
	{regexp.MustCompile(`^set the door to`), "set the registration policy to"},
	{regexp.MustCompile(`^invited 1 new people$`), "created an invitation for 1 user"},
	{regexp.MustCompile(`^invited (\d+) new people$`), "created an invitation for $1 users"},
	{regexp.MustCompile(`^took a computer off the name`), "revoked a device of"},
	{regexp.MustCompile(`^took (\S+) off the name`), "revoked $1 of"},
	{regexp.MustCompile(`^let a tool speak as`), "created a webhook for"},
	{regexp.MustCompile(`^let a tool read as`), "created a read token for"},
	{regexp.MustCompile(`^let operators create bots$`), "restricted the creation of bots to operators"},
	{regexp.MustCompile(`^let members create bots$`), "allowed all members to create bots"},
	{regexp.MustCompile(`^made a new secret$`), "began to rotate the cluster secret"},
	{regexp.MustCompile(`^had the new secret take the place of the former one$`), "switched to the new cluster secret"},
	{regexp.MustCompile(`^gave the former secret up$`), "retired the old cluster secret"},
	{regexp.MustCompile(`^limited the ban or silence of`), "limited the ban or mute of"},
	{regexp.MustCompile(`^took an invitation back`), "revoked an invitation"},
	{regexp.MustCompile(`^took the role or the ban from`), "removed the role, ban and mute of"},
	// Deleting an account closes its personal room, which the log does not distinguish from other private rooms.
	{regexp.MustCompile(`^closed the room for ever in a private room`), "erased a deleted account's settings, or closed a private room"},
	{regexp.MustCompile(`^closed the room for ever in`), "permanently closed"},
	{regexp.MustCompile(`^((?:un)?archived) the room in`), "$1"},
	{regexp.MustCompile(`^changed the title in`), "changed the title of"},
	{regexp.MustCompile(`^(made \S+ (?:an owner|a member)) in`), "$1 of"},
	{regexp.MustCompile(`^let everybody speak`), "allowed everyone to post"},
	{regexp.MustCompile(`^let no guests speak`), "restricted posting to accounts"},
	{regexp.MustCompile(`^let members alone speak`), "restricted posting to members"},
	{regexp.MustCompile(`^let no new names speak`), "restricted posting to established accounts"},
	{regexp.MustCompile(`^changed the pause between messages`), "changed slow mode"},
	{regexp.MustCompile(`^changed who describes the room`), "changed who can edit the topic"},
	{regexp.MustCompile(`^changed whether the web has the room`), "changed web publishing"},
	{regexp.MustCompile(`^changed for how long the room keeps what is said`), "changed the retention"},
}

// RewordAudit returns the description of an audit entry for display.
func RewordAudit(stored string) string {
	if action, is := strings.CutPrefix(stored, "outcome unknown: "); is {
		return RewordAudit(action) + " (outcome unknown)"
	}
	for _, wording := range auditWordings {
		if wording.stored.MatchString(stored) {
			return wording.stored.ReplaceAllString(stored, wording.display)
		}
	}
	return stored
}

func (a Admin) audit(ctx context.Context, number, rest string) (r AdminResult, err error) {
	before, err := strconv.ParseUint(cmp.Or(number, "0"), 10, 53)
	if err != nil || rest != "" {
		return r, errAdminUsage
	}
	acts, err := a.Session.Acts(ctx, before, adminPageSize+1)
	slices.Reverse(acts)
	if len(acts) > adminPageSize {
		acts = acts[:adminPageSize]
		r.Next = fmt.Sprint("audit ", acts[adminPageSize-1].Seq)
	}
	for _, act := range acts {
		act.Did = RewordAudit(act.Did)
		r.Audit = append(r.Audit, act)
	}
	if len(acts) == 0 {
		r.Notice = "The audit log has no entries."
	}
	return r, err
}
