package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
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
			cmdline.RoomFlag(), routerFlag(), cmdline.StringFlag("user", "", "search as user `NAME`. By default, px searches as a guest. For private rooms, the default is this device's account"), keyFlag(),
			&cli.BoolFlag{Name: "all", Usage: "search all public rooms", EnvVars: []string{cmdline.EnvName("all")}},
			&cli.IntFlag{Name: "limit", Usage: "print at most `N` matching messages", DefaultText: "all", EnvVars: []string{cmdline.EnvName("limit")}},
			linesJSONFlag(),
		},
		Action: runSearch,
	}
}

func runSearch(c *cli.Context) error {
	args, room := c.Args().Slice(), ""
	if !c.Bool("all") {
		if len(args) < 2 {
			return cmdline.Usagef("px search requires a room and a text, or --all and a text; px search --help shows an example")
		}
		var err error
		if room, err = parseRoom(c, args[0], asAccount); err != nil {
			return err
		}
		args = args[1:]
	}
	text := strings.Join(args, " ")
	if err := comms.CheckSearchText(text); err != nil {
		return cmdline.Usagef("%s", err)
	}
	l, err := logIn(c.Context, c, forRoom(cmp.Or(room, privateRoomIn(c, text))), client.Options{EventBuffer: -1})
	if err != nil {
		return err
	}
	s := l.session
	defer s.Close()
	var words wordsearch.Query
	var named, unknown []string
	err = askWithTimeout(c, "", func(ctx context.Context) (err error) {
		words = query.ParseSearch(ctx, s, text, timeInUserZone(c, time.Now().UnixMilli()))
		if words.Rooms != nil {
			named, unknown, err = query.RoomsInFilters(ctx, s, words.Rooms)
		}
		return err
	})
	if err != nil {
		return err
	}
	if words.Problem != "" {
		fmt.Fprintln(c.App.ErrWriter, "px:", words.Problem)
	}
	words.Words.Literal = text
	if slices.Contains(words.Rooms, wordsearch.AllRooms) {
		words.Rooms = nil
	}
	search := shellSearch{c: c, session: s, words: words, named: named, unknown: unknown}
	if room == "" {
		return search.allRooms()
	}
	return search.oneRoom(room)
}

// privateRoomIn returns a private room that an in: filter names, provided that there is an account to search it with.
func privateRoomIn(c *cli.Context, text string) string {
	for _, name := range wordsearch.Parse(text, time.Now()).Rooms {
		if room, err := parseRoom(c, name, asAccount); err == nil && comms.IsPrivate(room) && asAccount.user(c) != "" {
			return room
		}
	}
	return ""
}

// shellSearch is a search of px search, which prints its matches room by room.
type shellSearch struct {
	c       *cli.Context
	session *client.Session
	words   wordsearch.Query // its Literal is the whole text
	named   []string         // the rooms that the in: filters name
	unknown []string         // the in: filters that name no room
}

// start returns the search for each room. In the rooms that the in: filters exclude, only the substring matches.
func (s shellSearch) start(rooms ...string) map[string]*state.Search {
	byWords := query.NewSearch(s.words)
	bySubstring := query.NewSearch(wordsearch.Query{Words: comms.WordQuery{Literal: s.words.Words.Literal}})
	searches := map[string]*state.Search{}
	for _, room := range rooms {
		searches[room] = byWords
		if s.words.Rooms != nil && !slices.Contains(s.named, room) {
			searches[room] = bySubstring
		}
		state.State{}.AddRooms(searches[room], room)
	}
	return searches
}

func (s shellSearch) oneRoom(room string) error {
	search, label, errs := s.start(room)[room], roomLabel(room, s.session.User()), s.c.App.ErrWriter
	namesOthers := s.words.Rooms != nil && !slices.Equal(slices.Concat(s.named, s.unknown), []string{room})
	found, err := s.printRoom(search, room, s.c.Int("limit"))
	switch part := search.PartOf(room); {
	case err == nil && found == 0 && namesOthers:
		return fmt.Errorf("the filter in: names a room other than %s; to search that room, replace %[1]s with --all", label)
	case err == nil && found == 0:
		return fmt.Errorf("no message in %s matches %q", label, s.words.Words.Literal)
	case part.From == 1:
		fmt.Fprintf(errs, "px: %d found in the entire history of %s\n", found, label)
	case part.From > 1:
		sent := timeInUserZone(s.c, part.Back).Format("2006-01-02 15:04")
		fmt.Fprintf(errs, "px: %d found; messages older than #%d (sent %s) were not searched\n", found, part.From, sent)
	}
	return err
}

// allRooms searches the public rooms and those that in: filters name, one after another.
func (s shellSearch) allRooms() error {
	c, session := s.c, s.session
	var listed []comms.Room
	err := askWithTimeout(c, "", func(ctx context.Context) (err error) {
		listed, err = query.RoomsFor(ctx, session, "")
		return err
	})
	rooms := state.Names{}.With(s.named...)
	for _, room := range listed {
		rooms = rooms.With(room.Name)
	}
	var unsearched error // why a room that a filter names was not searched
	if s.unknown != nil {
		unsearched = cannotSearch(session, "in:"+s.unknown[0], errNoSuchRoom)
	}
	searches := s.start(rooms...)
	found, searched, hasSearchedNamed, limit := 0, 0, false, c.Int("limit")
	for i := 0; err == nil && i < len(rooms) && (limit == 0 || found < limit); i++ {
		var more int
		more, err = s.printRoom(searches[rooms[i]], rooms[i], max(0, limit-found))
		found += more
		isNamed, label := s.words.Rooms != nil && slices.Contains(s.named, rooms[i]), roomLabel(rooms[i], session.User())
		isRejected := errors.Is(err, client.ErrNotAllowed) || refusal.Code(err) == comms.CodeNoRoom
		switch {
		case isRejected && isNamed:
			unsearched, err = cannotSearch(session, label, err), nil
		case isRejected: // A ban from one room does not end the search.
			fmt.Fprintf(c.App.ErrWriter, "px: skipping %s: %s\n", label, markup.Clean(err.Error()))
			err = nil
		default:
			searched++
			hasSearchedNamed = hasSearchedNamed || isNamed
		}
	}
	kind := "public rooms"
	if session.Server().External {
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
		return fmt.Errorf("no message in %d %s matches %q", searched, kind, s.words.Words.Literal)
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

// printRoom prints up to limit matches in a room, and returns their number. A limit of 0 means none.
func (s shellSearch) printRoom(search *state.Search, room string, limit int) (found int, err error) {
	prefix := ""
	if s.c.Bool("all") {
		prefix = roomLabel(room, s.session.User()) + " "
	}
	notice := startWaitNotice(s.c, shardWaitText(room))
	defer notice.Stop()
	isInRoom := func(m state.Match) bool { return m.Room == room }
	for part, limit := search.PartOf(room), cmp.Or(limit, math.MaxInt); err == nil; notice.Stop() {
		for _, m := range search.Found {
			if isInRoom(m) && found < limit {
				if err := printMatch(s.c, prefix, room, m.Record); err != nil {
					return found, err
				}
				found++
			}
		}
		search.Found = slices.DeleteFunc(search.Found, isInRoom)
		if part.From == 1 || found == limit {
			break
		}
		err = askWithTimeout(s.c, room, func(ctx context.Context) error {
			return query.NextPage(ctx, s.session, search, part, min(comms.MaxPage, limit-found))
		})
	}
	return found, err
}

// printMatch prints a record with its date and, on a terminal, its number.
func printMatch(c *cli.Context, prefix, room string, r comms.Record) error {
	before := prefix + timeInUserZone(c, r.Time).Format("2006-01-02 15:04 ")
	if cmdline.IsTerminal(c.App.Writer) {
		before += fmt.Sprintf("#%d ", r.Seq)
	}
	return printRecord(c, comms.Position{Seq: r.Seq, Epoch: r.Epoch}, before, room, r)
}
