package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/markup"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
)

func searchCommand() *cli.Command {
	return &cli.Command{
		Name: "search", Usage: "find messages in a room, or in all", UsageText: "px search ROOM TEXT [OPTIONS]\n   px search --all TEXT [OPTIONS]\nexample: px search general lunch",
		Description: "It prints the messages and topics that have the text, the newest first, as they are found. Letter case does not\n" +
			"matter. At the end it says on standard error how far back it has looked. It ends with 1 if nothing was found.\n\n" +
			"--all searches one room after another, but no private ones.\n\n" +
			"--json prints the same objects as px tail. A text that has a flag of px search goes behind a --, as\n" +
			"in px search -- general --json.",
		Flags: []cli.Flag{
			routerFlag(), cmdline.StringFlag("user", "", "`NAME` to use (default: a guest name; in a private room, the one in px client)"), keyFlag(),
			&cli.BoolFlag{Name: "all", Usage: "search all rooms", EnvVars: []string{cmdline.EnvName("all")}},
			&cli.IntFlag{Name: "limit", Usage: "stop after `N` messages", DefaultText: "all", EnvVars: []string{cmdline.EnvName("limit")}},
			cmdline.JSONFlag("print an object for each message"),
		},
		Action: runSearch,
	}
}

func runSearch(c *cli.Context) error {
	words, room := c.Args().Slice(), ""
	if !c.Bool("all") {
		if len(words) < 2 {
			return cmdline.Usagef("px search takes a room and a text, or --all and a text; px search --help shows an example")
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
	if room == "" {
		return searchAll(c, s, text)
	}
	found, before, back, err := searchRoom(c, s, room, text, c.Int("limit"))
	switch {
	case err == nil && found == 0:
		return fmt.Errorf("nothing in #%s has %q", room, text)
	case before == 1:
		fmt.Fprintf(c.App.ErrWriter, "px: %d found in all of #%s\n", found, room)
	case before > 1:
		fmt.Fprintf(c.App.ErrWriter, "px: %d found, searched back to #%d of %s\n", found, before, back.Format("2006-01-02 15:04"))
	}
	return err
}

// searchAll searches the public rooms one after another and prints the matches.
func searchAll(c *cli.Context, s *client.Session, text string) error {
	var rooms []comms.Room
	err := askWithTimeout(c, "", func(ctx context.Context) (err error) {
		rooms, err = listRooms(ctx, s, "")
		return err
	})
	found, searched, limit := 0, 0, c.Int("limit")
	for ; err == nil && searched < len(rooms) && (limit == 0 || found < limit); searched++ {
		var more int
		more, _, _, err = searchRoom(c, s, rooms[searched].Name, text, max(0, limit-found))
		found += more
		if refused, ok := errors.AsType[*client.RefusedError](err); ok && refused.Code == comms.CodeNotAllowed {
			fmt.Fprintf(c.App.ErrWriter, "px: skipping #%s: %s\n", rooms[searched].Name, markup.Clean(refused.Error()))
			err = nil // A ban from one room does not end the search.
		}
	}
	switch {
	case err != nil:
		return err
	case found == 0:
		return fmt.Errorf("nothing in %d rooms has %q", searched, text)
	}
	fmt.Fprintf(c.App.ErrWriter, "px: %d found in %d of %d rooms\n", found, searched, len(rooms))
	return nil
}

// searchRoom prints up to limit matches in a room; 0 means no limit. It returns the number of matches, and the
// sequence number and time back to which it searched.
func searchRoom(c *cli.Context, s *client.Session, room, text string, limit int) (found int, before uint64, back time.Time, err error) {
	prefix := ""
	if c.Bool("all") {
		prefix = "#" + room + " "
	}
	notice := startWaitNotice(c, shardWaitText(room))
	defer notice.Stop()
	q := comms.SearchRoom{Room: room, Text: text}
	for err == nil && q.Before != 1 && (limit == 0 || found < limit) {
		q.Limit = comms.MaxPage
		if limit > 0 {
			q.Limit = min(q.Limit, limit-found)
		}
		var page comms.SearchPage
		err = askWithTimeout(c, room, func(ctx context.Context) (err error) {
			page, err = s.Search(ctx, q)
			return err
		})
		notice.Stop()
		for _, r := range page.Records {
			if err := printRecord(c, prefix+timeInUserZone(c, r.Time).Format("2006-01-02 "), room, r); err != nil {
				return found, 0, back, err
			}
		}
		if err == nil {
			found += len(page.Records)
			q.Before, back = page.From, timeInUserZone(c, page.Time)
		}
	}
	return found, q.Before, back, err
}
