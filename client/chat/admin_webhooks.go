package chat

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client/command"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// webhooks lists a page of all accounts' webhooks, or revokes one. The first argument "after:NAME" continues a list.
func (a Admin) webhooks(ctx context.Context, first, rest string) (r AdminResult, err error) {
	if first == "revoke" {
		return a.revokeWebhook(ctx, rest)
	}
	after, continues := strings.CutPrefix(first, "after:")
	if rest != "" || first != "" && !continues {
		return r, errAdminUsage
	}
	list, err := a.Session.Webhooks(ctx, after)
	r.Webhooks = list.Devices
	if list.Next != "" {
		r.Next = "webhooks after:" + list.Next
	}
	if len(r.Webhooks) == 0 {
		r.Notice = "There are no webhooks."
	}
	return r, err
}

func (a Admin) revokeWebhook(ctx context.Context, args string) (r AdminResult, err error) {
	typed, name := cutWord(args)
	user, err := username(typed)
	if err != nil || name == "" {
		return r, errAdminUsage
	}
	// The server would also remove a device of that name, and report success for an unknown one.
	exists, err := a.hasWebhook(ctx, user, name)
	if err != nil {
		return r, err
	}
	if !exists {
		return r, fmt.Errorf("%s has no webhook %s", user, name)
	}
	r.Notice = "The webhook " + name + " of " + user + " is revoked."
	return r, a.Session.ChangeName(ctx, comms.ChangeName{User: user, Do: comms.RemoveKey, Device: name})
}

func (a Admin) hasWebhook(ctx context.Context, user, name string) (bool, error) {
	for after := user[:len(user)-1]; ; {
		list, err := a.Session.Webhooks(ctx, after)
		exists := slices.ContainsFunc(list.Devices, func(d comms.Device) bool { return d.Account == user && d.Name == name })
		if exists || err != nil || list.Next == "" || list.Next >= user {
			return exists, err
		}
		after = list.Next
	}
}

// DescribeWebhook returns what a webhook does, and its origin. date formats a day.
func DescribeWebhook(st state.State, d comms.Device, date func(time.Time) string) string {
	origin := ""
	switch d.Creator {
	case "":
	case comms.OperatorUser:
		origin = " on the server"
	default:
		origin = " by " + d.Creator
	}
	if d.Added != 0 {
		origin += " on " + date(time.UnixMilli(d.Added))
	}
	return strings.TrimSuffix(command.DescribeCredential(st, d)+" · created"+origin, " · created")
}
