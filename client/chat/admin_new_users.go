package chat

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/client/query"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// This file has the subcommands of /admin that decide what a new user gets: an invitation, the team's name on the
// sign-in page, and the default rooms.

func (a Admin) invitations(ctx context.Context, do, arg string) (r AdminResult, err error) {
	uses, notNumber := strconv.Atoi(cmp.Or(arg, "1"))
	switch {
	case do == "", do == ExternalFilter, do == "list" && arg == "":
		r.Invitations, err = a.Session.Invitations(ctx)
		r.Invitations = slices.DeleteFunc(r.Invitations, func(i comms.Invitation) bool { return do == ExternalFilter && !i.External })
		slices.Reverse(r.Invitations)
		if len(r.Invitations) == 0 {
			r.Notice = "No active invitations."
		}
	case do == "create" && notNumber == nil:
		r.Code, err = a.Session.NewInvitation(ctx, uses)
		r.Notice = fmt.Sprintf("This invitation is shown only once, and expires in a week. Maximum uses: %d.", uses)
		if web := WebURL(ctx, a.Session, a.Web); web != "" {
			r.Link = access.InvitationLink(web, r.Code)
		}
	case do == "revoke" && arg != "":
		r.Notice = "The invitation is revoked."
		err = a.Session.ChangeName(ctx, Revocation(a.Session.User(), arg))
	default:
		err = errAdminUsage
	}
	return r, err
}

// changeSetting stores the typed value of a server setting, if there is one, and returns the resulting value.
func (a Admin) changeSetting(ctx context.Context, change, current, typed string) (string, error) {
	value := strings.TrimSpace(typed)
	switch value {
	case "":
		return current, nil
	case "off":
		value = ""
	}
	return value, a.Session.ChangeName(ctx, comms.ChangeName{User: a.Session.User(), Do: change, Value: value})
}

func (a Admin) teamName(ctx context.Context, first, rest string) (AdminResult, error) {
	name, err := a.changeSetting(ctx, comms.SetTeamName, a.Session.Server().Name, first+" "+rest)
	if name == "" {
		return AdminResult{Notice: "The team has no name."}, err
	}
	return AdminResult{Notice: "The team is named " + name + "."}, err
}

func (a Admin) defaultRooms(ctx context.Context, first, rest string) (r AdminResult, err error) {
	var rooms []string
	switch typed := strings.TrimSpace(first + " " + rest); strings.ToLower(typed) {
	case "":
		rooms = strings.Fields(a.Session.Server().DefaultRooms)
	case "off":
		_, err = a.setDefaultRooms(ctx, nil)
	default:
		var public []comms.Room
		if public, err = query.Rooms(ctx, a.Session.Rooms, ""); err != nil {
			return r, err
		}
		if rooms, err = (state.State{}).WithRooms(public).FindRooms(typed); err != nil {
			return r, err
		}
		rooms, err = a.setDefaultRooms(ctx, rooms)
	}
	if len(rooms) == 0 {
		return AdminResult{Notice: "New users start in #" + state.General + " only."}, err
	}
	return AdminResult{Notice: "New users also start in #" + strings.Join(rooms, ", #") + "."}, err
}

// setDefaultRooms stores the rooms, and returns them without those that were deleted while they were default rooms.
func (a Admin) setDefaultRooms(ctx context.Context, rooms []string) (stored []string, err error) {
	current := strings.Fields(a.Session.Server().DefaultRooms)
	for _, room := range rooms {
		_, err := a.Session.Facts(ctx, room)
		refused, isRefused := errors.AsType[*client.RefusedError](err)
		switch isDeleted := isRefused && refused.Reason == comms.ReasonClosed; {
		case err == nil:
			stored = append(stored, room)
		case !isDeleted || !slices.Contains(current, room):
			return nil, fmt.Errorf("#%s cannot be a default room: %w", room, err)
		}
	}
	change := comms.ChangeName{User: a.Session.User(), Do: comms.SetDefaultRooms, Value: strings.Join(stored, " ")}
	return stored, a.Session.ChangeName(ctx, change)
}
