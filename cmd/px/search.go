package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/query"
	"positivity-exchange/client/state"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
	"positivity-exchange/comms/wordsearch"
)

func searchCommand() *cli.Command {
	return &cli.Command{
		Name: "search", Usage: "search the messages of one room or all rooms", UsageText: "px search ROOM TEXT [OPTIONS]\n   px search --all TEXT [OPTIONS]\nexample: px search general lunch",
		Description: "Prints the matching messages and topic changes, newest first. A message matches if it contains all the words of TEXT, in any order. " +
			"A search word also matches longer words that begin with it. Case and accents are ignored. When the search ends, px " +
			"reports on standard error how much of the history it searched. px search exits with status 1 if nothing matches.\n\n" +
			"To match an exact phrase, put it in double quotes inside TEXT. TEXT may also contain the filters from:NAME, in:ROOM (with --all), has:link, has:file, " +
			"on:DATE, before:DATE and after:DATE. NAME is a username, \"me\", or a full display name in double quotes. " +
			"DATE is YYYY-MM-DD, \"today\" or \"yesterday\". before: and after: exclude the messages sent on DATE.\n\n" +
			"px search also prints every message that contains the whole of TEXT as a substring, treating any filters as plain text. Filters therefore do not make px search faster.\n\n" +
			"--all searches all public rooms, or an external user's own rooms, and prints the matches room by room.\n\n" +
			"--json prints the same objects as px tail --json. If TEXT looks like a flag, put the argument \"--\" before ROOM. " +
			"For example, px search -- general --json searches #general for the text --json.",
		Flags: []cli.Flag{
			cmdline.RoomFlag(), routerFlag(), cmdline.StringFlag("user", "", "search as user `NAME`. By default, px searches as a guest. For private rooms, the default is the username last used in px client"), keyFlag(),
			&cli.BoolFlag{Name: "all", Usage: "search all public rooms", EnvVars: []string{cmdline.EnvName("all")}},
			&cli.IntFlag{Name: "limit", Usage: "print at most `N` matching messages", DefaultText: "all", EnvVars: []string{cmdline.EnvName("limit")}},
			linesJSONFlag(),
		},
		Action: runSearch,
	}
}

func runSearch(c *cli.Context) error {
	words, room := c.Args().Slice(), ""
	if !c.Bool("all") {
		if len(words) < 2 {
			return cmdline.Usagef("px search requires a room and a text, or --all and a text; px search --help shows an example")
		}
		var err error
		if room, err = parseRoomName(words[0]); err != nil {
			return err
		}
		words = words[1:]
	}
	text := strings.Join(words, " ")
	if err := comms.CheckSearchText(text); err != nil {
		return cmdline.Usagef("%s", err)
	}
	s, err := connectForRoom(c.Context, c, room, client.Options{User: c.String("user"), EventBuffer: -1})
	if err != nil {
		return err
	}
	defer s.Close()
	query := parseSearch(c, s, text)
	if query.Problem != "" {
		fmt.Fprintln(c.App.ErrWriter, "px:", query.Problem)
	}
	if room == "" {
		return searchAll(c, s, query, text)
	}
	found, before, back, err := searchRoom(c, &searchPager{session: s}, room, query, text, c.Int("limit"))
	switch {
	case err == nil && found == 0:
		return fmt.Errorf("no message in #%s matches %q", room, text)
	case before == 1:
		fmt.Fprintf(c.App.ErrWriter, "px: %d found in the entire history of #%s\n", found, room)
	case before > 1:
		fmt.Fprintf(c.App.ErrWriter, "px: %d found; messages older than #%d (sent %s) were not searched\n", found, before, back.Format("2006-01-02 15:04"))
	}
	return err
}

// parseSearch parses a query, with its dates in the user's time zone. A from: filter that can be a username is never
// taken for a display name, so that a changed profile cannot change what a script finds.
func parseSearch(c *cli.Context, s *client.Session, text string) wordsearch.Query {
	now := timeInUserZone(c, time.Now().UnixMilli())
	if author := wordsearch.Parse(text, now).Words.Author; author == "" || author == "me" {
		ctx, cancel := context.WithTimeout(c.Context, chat.RequestTimeout)
		defer cancel()
		text, _ = chat.ResolveAuthor(ctx, s, state.State{User: s.User()}, text) // An ambiguous name is a username.
	}
	query := wordsearch.Parse(text, now)
	if slices.Contains(query.Rooms, wordsearch.AllRooms) {
		query.Rooms = nil
	}
	return query
}

// searchAll searches the public rooms one after another and prints the matches.
func searchAll(c *cli.Context, s *client.Session, words wordsearch.Query, text string) error {
	var rooms []comms.Room
	err := askWithTimeout(c, "", func(ctx context.Context) (err error) {
		rooms, err = query.RoomsFor(ctx, s, "")
		return err
	})
	pages := &searchPager{session: s}
	if words.Rooms == nil && !s.Server().External { // One request covers only public rooms, and with the same query.
		pages.rooms = rooms
	}
	found, searched, skipped, limit := 0, 0, 0, c.Int("limit")
	for ; err == nil && searched < len(rooms) && (limit == 0 || found < limit); searched++ {
		var more int
		more, _, _, err = searchRoom(c, pages, rooms[searched].Name, words, text, max(0, limit-found))
		found += more
		if errors.Is(err, client.ErrNotAllowed) {
			fmt.Fprintf(c.App.ErrWriter, "px: skipping #%s: %s\n", rooms[searched].Name, markup.Clean(err.Error()))
			err = nil // A ban from one room does not end the search.
			skipped++
		}
	}
	searched -= skipped
	switch {
	case err != nil:
		return err
	case found == 0:
		return fmt.Errorf("no message in %d rooms matches %q", searched, text)
	}
	kind := "public"
	if s.Server().External {
		kind = "private"
	}
	fmt.Fprintf(c.App.ErrWriter, "px: %d found in a search of %d of the %d %s rooms\n", found, searched, len(rooms), kind)
	return nil
}

// searchRoom prints up to limit matches in a room; 0 means no limit. It returns the number of matches, and the
// sequence number and time back to which it searched.
func searchRoom(c *cli.Context, pages *searchPager, room string, query wordsearch.Query, text string, limit int) (found int, before uint64, back time.Time, err error) {
	prefix := ""
	if c.Bool("all") {
		prefix = "#" + room + " "
	}
	q := comms.SearchRoom{Text: text}
	isNamed := slices.Contains(query.Rooms, room) || (c.Bool("all") && slices.Contains(query.Rooms, comms.RoomTitle(room, "")))
	if query.IsEmpty() || (query.Rooms != nil && !isNamed) {
		query = wordsearch.Query{} // Only the substring can match.
	} else {
		query.Words.Literal = text
		q = query.Request()
	}
	q.Room, q.Limit = room, comms.MaxPage
	pages.askAllShards(c.Context, q)
	notice := startWaitNotice(c, shardWaitText(room))
	defer notice.Stop()
	matches := query.Matcher()
	for err == nil && q.Before != 1 && (limit == 0 || found < limit) {
		if limit > 0 {
			q.Limit = min(q.Limit, limit-found)
		}
		var page comms.SearchPage
		err = askWithTimeout(c, room, func(ctx context.Context) (err error) {
			page, err = pages.next(ctx, q)
			return err
		})
		notice.Stop()
		page.Records = slices.DeleteFunc(page.Records, func(r comms.Record) bool { return !matches(r) })
		if limit > 0 {
			page.Records = page.Records[:min(len(page.Records), limit-found)]
		}
		for _, r := range page.Records {
			if err := printRecord(c, prefix+timeInUserZone(c, r.Time).Format("2006-01-02 "), room, r); err != nil {
				return found, 0, back, err
			}
		}
		if err == nil {
			found += len(page.Records)
			q.Before, back = page.From, timeInUserZone(c, page.Time)
			if query.EndsWith(page) {
				q.Before = 1
			}
		}
	}
	return found, q.Before, back, err
}
