package main

import (
	"cmp"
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
	"positivity-exchange/client/refusal"
	"positivity-exchange/client/state"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
	"positivity-exchange/comms/wordsearch"
)

func searchCommand() *cli.Command {
	return &cli.Command{
		Name: "search", Usage: "search the messages of one room or all rooms",
		UsageText: "px search ROOM TEXT [OPTIONS]\n   px search --all TEXT [OPTIONS]\n" +
			"example: px search general lunch\nexample: px search @bob contract",
		Description: "Prints the matching messages and topic changes, newest first. A message matches if it contains all the words of TEXT, in any order. " +
			"A search word also matches longer words that begin with it. Case and accents are ignored. When the search ends, px " +
			"reports on standard error how much of the history it searched. px search exits with status 1 if nothing matches.\n\n" +
			"To match an exact phrase, put it in double quotes inside TEXT. TEXT may also contain the filters from:NAME, in:ROOM (with --all), has:link, has:file, " +
			"on:DATE, before:DATE and after:DATE. NAME is a username, \"me\", or a full display name in double quotes. " +
			"DATE is YYYY-MM-DD, \"today\" or \"yesterday\". before: and after: exclude the messages sent on DATE. " +
			"Repeat from: or in: to match any of several users or rooms. has:file also matches a file's comment.\n\n" +
			"px search also prints every message that contains the whole of TEXT as a substring, treating any filters as plain text. Filters therefore do not make px search faster.\n\n" +
			"--all searches all public rooms, or an external user's own rooms, and prints the matches room by room. " +
			"With --user, it also searches the private rooms that in: names, such as in:board or in:@bob, " +
			"and with in:* all of them. It is an error if px cannot search a room that in: names.\n\n" +
			"@NAME in place of ROOM is your direct conversation with that user. " +
			"On a terminal, each match has the number that px edit and px react require.\n\n" +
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
		if room, err = parseRoomOrUser(c, words[0]); err != nil {
			return err
		}
		words = words[1:]
	}
	text := strings.Join(words, " ")
	if err := comms.CheckSearchText(text); err != nil {
		return cmdline.Usagef("%s", err)
	}
	loginRoom := cmp.Or(room, privateRoomIn(c, text))
	s, err := connectForRoom(c.Context, c, loginRoom, client.Options{User: c.String("user"), EventBuffer: -1})
	if err != nil {
		return err
	}
	defer s.Close()
	query := parseSearch(c, s, text)
	if query.Problem != "" {
		fmt.Fprintln(c.App.ErrWriter, "px:", query.Problem)
	}
	unknown, err := resolveRoomFilters(c, s, &query)
	if err != nil {
		return err
	}
	if room == "" {
		return searchAll(c, s, query, text, unknown)
	}
	if slices.Contains(query.Rooms, wordsearch.AllRooms) {
		query.Rooms = nil
	}
	label := roomLabel(room, s.User())
	namesOthers := unknown != nil || slices.ContainsFunc(query.Rooms, func(named string) bool { return named != room })
	found, before, back, err := searchRoom(c, &searchPager{session: s}, room, query, text, c.Int("limit"))
	switch {
	case err == nil && found == 0 && namesOthers:
		return fmt.Errorf("the filter in: names a room other than %s; to search that room, replace %[1]s with --all", label)
	case err == nil && found == 0:
		return fmt.Errorf("no message in %s matches %q", label, text)
	case before == 1:
		fmt.Fprintf(c.App.ErrWriter, "px: %d found in the entire history of %s\n", found, label)
	case before > 1:
		fmt.Fprintf(c.App.ErrWriter, "px: %d found; messages older than #%d (sent %s) were not searched\n", found, before, back.Format("2006-01-02 15:04"))
	}
	return err
}

// privateRoomIn returns a private room that an in: filter names, provided that there is an account to search it with.
func privateRoomIn(c *cli.Context, text string) string {
	for _, name := range wordsearch.Parse(text, time.Now()).Rooms {
		if room, err := parseRoomOrUser(c, name); err == nil && comms.IsPrivate(room) && chosenAccount(c) != "" {
			return room
		}
	}
	return ""
}

// parseSearch parses a query, with its dates in the user's time zone. A from: filter that can be a username is never
// taken for a display name, so that a changed profile cannot change what a script finds.
func parseSearch(c *cli.Context, s *client.Session, text string) wordsearch.Query {
	for _, value := range wordsearch.AuthorFilters(text) {
		if user, isValid := wordsearch.Username(value); isValid && !strings.EqualFold(value, "me") {
			text = wordsearch.WithAuthor(text, value, "@"+user)
		}
	}
	ctx, cancel := context.WithTimeout(c.Context, chat.RequestTimeout)
	defer cancel()
	text, _ = chat.ResolveAuthor(ctx, s, state.State{User: s.User()}, text) // An ambiguous name is a username.
	return wordsearch.Parse(text, timeInUserZone(c, time.Now().UnixMilli()))
}

// resolveRoomFilters replaces the values of a query's in: filters with full names, and returns those that name no room.
// It adds the user's private rooms to wordsearch.AllRooms.
func resolveRoomFilters(c *cli.Context, s *client.Session, q *wordsearch.Query) (unknown []string, err error) {
	if q.Rooms == nil {
		return nil, nil
	}
	var st state.State
	err = askWithTimeout(c, "", func(ctx context.Context) (err error) {
		st, err = loadRooms(ctx, s)
		return err
	})
	if slices.Contains(q.Rooms, wordsearch.AllRooms) {
		q.Rooms = append(st.InRooms(), wordsearch.AllRooms)
		return nil, err
	}
	rooms, unlisted := st.RoomsInFilters(q.Rooms)
	q.Rooms = append([]string{}, rooms...) // Unlike nil, an empty list matches in no room.
	for _, name := range unlisted {
		if room, invalid := parseRoomOrUser(c, name); invalid == nil && s.Own() { // The user may have hidden the room.
			q.Rooms = append(q.Rooms, room)
		} else {
			unknown = append(unknown, name)
		}
	}
	return unknown, err
}

// searchAll searches the public rooms and those that in: filters name, one after another, and prints the matches.
// unknown has the filters that name no room.
func searchAll(c *cli.Context, s *client.Session, words wordsearch.Query, text string, unknown []string) error {
	var listed []comms.Room
	err := askWithTimeout(c, "", func(ctx context.Context) (err error) {
		listed, err = query.RoomsFor(ctx, s, "")
		return err
	})
	rooms := state.Names{}.With(words.Rooms...).Without(wordsearch.AllRooms)
	for _, room := range listed {
		rooms = rooms.With(room.Name)
	}
	if slices.Contains(words.Rooms, wordsearch.AllRooms) {
		words.Rooms = nil
	}
	pages := &searchPager{session: s}
	if words.Rooms == nil && !s.Server().External { // One request covers only public rooms, and with the same query.
		pages.rooms = listed
	}
	var unsearched error // why a room that a filter names was not searched
	if unknown != nil {
		unsearched = cannotSearch(s, "in:"+unknown[0], errNoSuchRoom)
	}
	found, searched, hasSearchedNamed, limit := 0, 0, false, c.Int("limit")
	for i := 0; err == nil && i < len(rooms) && (limit == 0 || found < limit); i++ {
		var more int
		more, _, _, err = searchRoom(c, pages, rooms[i], words, text, max(0, limit-found))
		found += more
		isNamed, label := slices.Contains(words.Rooms, rooms[i]), roomLabel(rooms[i], s.User())
		isRejected := errors.Is(err, client.ErrNotAllowed) || refusal.Code(err) == comms.CodeNoRoom
		switch {
		case isRejected && isNamed:
			unsearched, err = cannotSearch(s, label, err), nil
		case isRejected: // A ban from one room does not end the search.
			fmt.Fprintf(c.App.ErrWriter, "px: skipping %s: %s\n", label, markup.Clean(err.Error()))
			err = nil
		default:
			searched++
			hasSearchedNamed = hasSearchedNamed || isNamed
		}
	}
	kind := "public rooms"
	if s.Server().External {
		kind = "private rooms"
	} else if slices.ContainsFunc(rooms, comms.IsPrivate) {
		kind = "public and private rooms"
	}
	isSubstring := found > 0 && !hasSearchedNamed // Text such as "logged in:true" was not meant as a filter.
	switch {
	case err != nil:
		return err
	case unsearched != nil && !isSubstring:
		return unsearched
	case found == 0:
		return fmt.Errorf("no message in %d %s matches %q", searched, kind, text)
	}
	fmt.Fprintf(c.App.ErrWriter, "px: %d found in a search of %d of the %d %s\n", found, searched, len(rooms), kind)
	return nil
}

var errNoSuchRoom = &client.RefusedError{Code: comms.CodeNoRoom}

// cannotSearch explains why a room that an in: filter names was not searched.
func cannotSearch(s *client.Session, name string, err error) error {
	switch {
	case refusal.Code(err) != comms.CodeNoRoom:
		return fmt.Errorf("cannot search %s: %w", name, err)
	case s.Own():
		return fmt.Errorf("cannot search %s: it is neither a public room nor one of yours; px rooms --mine lists yours", name)
	}
	return fmt.Errorf("cannot search %s: it is no public room; private rooms and direct conversations require --user NAME", name)
}

// searchRoom prints up to limit matches in a room; 0 means no limit. It returns the number of matches, and the
// sequence number and time back to which it searched.
func searchRoom(c *cli.Context, pages *searchPager, room string, query wordsearch.Query, text string, limit int) (found int, before uint64, back time.Time, err error) {
	prefix := ""
	if c.Bool("all") {
		prefix = roomLabel(room, pages.session.User()) + " "
	}
	q := comms.SearchRoom{Text: text}
	isNamed := query.Rooms == nil || slices.Contains(query.Rooms, room)
	matchesOnlySubstring := query.IsEmpty() || !isNamed
	if matchesOnlySubstring {
		query = wordsearch.Query{}
	} else {
		query.Words.Literal = text
		q = query.Request()
	}
	q.Room, q.Limit = room, comms.MaxPage
	pages.askAllShards(c.Context, q)
	notice := startWaitNotice(c, shardWaitText(room))
	defer notice.Stop()
	matches := query.Matcher()
	if matchesOnlySubstring {
		substring := comms.NewFinder(text)
		matches = func(r comms.Record) bool {
			_, body, _ := r.Answer()
			return substring.In(body)
		}
	}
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
			if err := printMatch(c, prefix, room, r); err != nil {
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

// printMatch prints a record with its date and, on a terminal, its number.
func printMatch(c *cli.Context, prefix, room string, r comms.Record) error {
	before := prefix + timeInUserZone(c, r.Time).Format("2006-01-02 15:04 ")
	if cmdline.IsTerminal(c.App.Writer) {
		before += fmt.Sprintf("#%d ", r.Seq)
	}
	return printRecord(c, comms.Position{Seq: r.Seq, Epoch: r.Epoch}, before, room, r)
}
