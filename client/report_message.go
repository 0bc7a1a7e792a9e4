package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
)

// maxReportRecipients is the maximum number of users who receive a report.
const maxReportRecipients = 3

// Report reports a message for moderation. It sends a direct message to up to three of the room's owners, or to the
// cluster's operators if the room has no other owner who can log in. The reason, why, may be empty. Report returns
// the recipients. The session stays in the conversations with them, so that they can reply.
func (s *Session) Report(ctx context.Context, room string, seq uint64, why string) (recipients []string, err error) {
	facts, err := s.facts(ctx, room, comms.Person{})
	if err != nil {
		return nil, err
	}
	isUnreachable := func(user string) bool { return slices.Contains(facts.Unreachable, user) }
	recipients = slices.DeleteFunc(roles.In(facts.Facts).Users(comms.RoleOwner), isUnreachable)
	isOther := func(user string) bool { return user != s.User() }
	if !slices.ContainsFunc(recipients, isOther) {
		recipients = append(recipients, facts.Operators...)
	}
	switch {
	case len(recipients) == 0:
		return nil, errors.New("cannot send the report: the room has no owner with an account, and the cluster has no operator account")
	case !slices.ContainsFunc(recipients, isOther):
		return nil, errors.New("cannot send the report: reports go to the room's owners or to operators, and you would be the only recipient")
	}
	recipients = slices.DeleteFunc(recipients, func(user string) bool { return !isOther(user) })
	page, err := s.History(ctx, comms.History{Room: room, From: seq, Limit: 1})
	if err != nil || len(page.Records) == 0 || page.Records[0].Seq != seq {
		return nil, cmp.Or(err, fmt.Errorf("the room has no message %d", seq))
	}
	said := page.Records[0]
	text := fmt.Sprintf("report: #%s %d, %s: %s", comms.RoomTitle(room, s.User()), seq, said.User, said.Content)
	if len(text) > maxReportBytes {
		text = strings.ToValidUTF8(text[:maxReportBytes], "") + " …"
	}
	if why != "" {
		text += "\n" + why
	}
	recipients = recipients[:min(len(recipients), maxReportRecipients)]
	for _, user := range recipients {
		conversation := comms.Conversation(s.User(), user)
		var refused *RefusedError
		if err := s.Join(ctx, conversation, nil); err != nil && !(errors.As(err, &refused) && refused.Code == comms.CodeJoined) {
			return nil, err
		}
		if _, err := s.Send(ctx, conversation, text); err != nil {
			return nil, err
		}
		if err := s.Invite(ctx, user, conversation); err != nil {
			return nil, err
		}
	}
	return recipients, nil
}

// maxReportBytes limits the length of a report, excluding the reason.
const maxReportBytes = 1000
