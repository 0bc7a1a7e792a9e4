package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/query"
	"positivity-exchange/client/refusal"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
)

// Clients display the private room board~k3f9q2x7 as #board. Commands never resolve that short name, because anyone can
// create a public namesake. This file keeps a user who types it from posting in public instead.

// namesakesIn returns the full names of the session's private rooms that the name of a public room can mean.
func namesakesIn(ctx context.Context, s *client.Session, room string) (matches []string, err error) {
	facts, err := query.PersonalFacts(ctx, s)
	var st state.State
	for _, listed := range roomlist.Memberships(facts) {
		st.Rooms = append(st.Rooms, &state.Room{Name: listed})
	}
	for _, r := range st.RoomsNamed(room) {
		if r.Name != room {
			matches = append(matches, r.Name)
		}
	}
	slices.Sort(matches)
	return matches, err
}

// privateNamesakes logs in as a user, who may be empty, and calls namesakesIn.
func privateNamesakes(c *cli.Context, user, room string) (matches []string, err error) {
	if user == "" {
		return nil, nil
	}
	err = queryAs(c, user, "", func(ctx context.Context, s *client.Session) (err error) {
		matches, err = namesakesIn(ctx, s, room)
		return err
	})
	return matches, err
}

// addFullNameHints applies withFullName to the errors of commands.
func addFullNameHints(commands []*cli.Command) {
	for _, command := range commands {
		if action := command.Action; action != nil {
			command.Action = func(c *cli.Context) error { return withFullName(c, action(c)) }
		}
	}
}

// withFullName corrects the error of a command that was given a private room's short name.
func withFullName(c *cli.Context, err error) error {
	if refusal.Code(err) != comms.CodeNoRoom {
		return err
	}
	failure, _, _ := strings.Cut(err.Error(), "; ") // Its advice is for a public room.
	for _, typed := range slices.Concat(c.StringSlice("room"), []string{c.String("room")}, c.Args().Slice()) {
		room, invalid := parseRoom(c, typed, need{})
		namesAnother := strings.Contains(failure, "#") && !strings.HasSuffix(failure, "#"+room)
		if invalid != nil || comms.IsPrivate(room) || namesAnother {
			continue
		}
		if matches, _ := privateNamesakes(c, asAccount.user(c), room); len(matches) > 0 {
			return fmt.Errorf("%s; for your private room, use its full name %s", failure, strings.Join(matches, " or "))
		}
		break
	}
	return err
}

// warnOfNamesakes follows the creation of a public room. A failed lookup does not fail the command.
func warnOfNamesakes(ctx context.Context, c *cli.Context, s *client.Session, room string) {
	if !s.Own() {
		return
	}
	if matches, _ := namesakesIn(ctx, s, room); len(matches) > 0 {
		fmt.Fprintf(c.App.ErrWriter, "px: warning: the new #%s is public; for your private room, use its full name %s\n",
			room, strings.Join(matches, " or "))
	}
}
