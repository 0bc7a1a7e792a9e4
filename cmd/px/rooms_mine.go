package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/query"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
)

// ownRoom is a line of px rooms --mine.
type ownRoom struct {
	Name     string `json:"name"`
	Label    string `json:"label"`
	Title    string `json:"title"`
	Unread   int    `json:"unread"`
	Mentions int    `json:"mentions"`
	Activity int    `json:"activity"`
	Muted    bool   `json:"muted,omitempty"`
	Archived bool   `json:"archived,omitempty"`
}

// runOwnRooms runs px rooms --mine.
func runOwnRooms(c *cli.Context, prefix string) error {
	return runLoggedIn(c, asAccount, "", func(ctx context.Context, l login) error {
		rooms, err := listOwnRooms(ctx, c, l.session)
		if err != nil {
			return err
		}
		rooms = slices.DeleteFunc(rooms, func(r ownRoom) bool {
			return !strings.HasPrefix(strings.TrimPrefix(r.Label, "#"), prefix)
		})
		if c.Bool("json") {
			return printJSON(c, rooms)
		}
		return printTable(c.App.Writer, func(w io.Writer) {
			fmt.Fprintln(w, "ROOM\tUNREAD\tMENTIONS\tTITLE")
			for _, r := range rooms {
				fmt.Fprintf(w, "%s\t%d\t%d\t%s\n", r.Label, r.Unread, r.Mentions, r.describe())
			}
		})
	})
}

// describe returns what the table's other columns do not show.
func (r ownRoom) describe() string {
	title, muted, archived := r.Title, "", ""
	if title == r.Label[1:] {
		title = ""
	}
	if r.Muted {
		muted = "muted"
	}
	if r.Archived {
		archived = "archived"
	}
	return textio.JoinParts(title, muted, archived)
}

// listOwnRooms returns the rooms that the user is in and may read, with their counts.
func listOwnRooms(ctx context.Context, c *cli.Context, s *client.Session) ([]ownRoom, error) {
	st, err := query.LoadRooms(ctx, s)
	if err != nil {
		return nil, err
	}
	config, read, err := clientSettings(c, s, st.Personal)
	if err != nil {
		return nil, err
	}
	st.Highlight = append(attention.Keywords(st.Personal.Value(attention.FactKeywords)), config.Highlight...)
	results, err := query.Unread(ctx, s, st.StoredUnread(read))
	st = st.WithStoredUnread(read, results)
	rooms := []ownRoom{}
	for _, r := range st.InListOrder() {
		if slices.ContainsFunc(results, func(found comms.RoomUnread) bool { return found.Room == r.Name }) {
			rooms = append(rooms, ownRoom{
				Name: r.Name, Label: roomLabel(r.Name, st.User), Title: st.RoomTitle(r.Name),
				Unread: r.Unread(), Mentions: r.Mentions(), Activity: r.ForUser(),
				Muted: r.Level == state.NotifyNone, Archived: r.Archived,
			})
		}
	}
	return rooms, err
}

// clientSettings returns the configuration and the read positions of the user's terminal client. A running client saves its
// positions with its drafts within seconds, but shares them through the account only after minutes.
func clientSettings(c *cli.Context, s *client.Session, account state.Personal) (profile.Config, comms.Marks, error) {
	if remoteUserFrom(c.Context) != nil {
		var saved state.Saved
		text := comms.ParseVisit(account.Value(comms.FactVisit)).Text
		json.Unmarshal([]byte(text), &saved) //nolint:errcheck // Without a saved state, the account's positions apply.
		return profile.Defaults(), saved.Marks(), nil
	}
	routers, err := parseRouters(c.String("router"))
	if err != nil {
		return profile.Config{}, nil, err
	}
	config, err := profile.LoadConfig("")
	return config, profile.ReadMarks(s.User(), routers, s.Cluster()), err
}
