package main

import (
	"context"
	"encoding/json"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
)

// exportUser runs px user export, which prints everything stored about a user.
func exportUser(c *cli.Context, name string) error {
	user := forAccount(name).user(c)
	if user != "" && user != name {
		return cmdline.Usagef("exporting another user's data requires the cluster secret; remove --user")
	}
	l, err := logIn(c.Context, c, forAccount(name), client.Options{EventBuffer: -1})
	if err != nil {
		return err
	}
	defer l.session.Close()
	files := &userFiles{c: c, session: l.session}
	if l.usesSecret() {
		closeStore, err := files.openStore()
		if err != nil {
			return err
		}
		defer closeStore()
	}
	for from := new(comms.Place); from != nil; {
		var page comms.SaidPage
		err := askWithTimeout(c, "", func(ctx context.Context) (err error) {
			page, err = l.Said(ctx, *from)
			return err
		})
		if err == nil {
			err = printUserData(c, page, files)
		}
		if err != nil {
			return err
		}
		from = page.Next
	}
	return files.finish()
}

// printUserData prints one JSON object with a room's state entries about the user, such as roles, and one object per
// record.
func printUserData(c *cli.Context, page comms.SaidPage, files *userFiles) error {
	out := json.NewEncoder(c.App.Writer)
	out.SetEscapeHTML(false)
	if len(page.Facts) > 0 {
		about := map[string]string{}
		for _, fact := range page.Facts {
			about[fact.Key] = fact.Value
		}
		if err := out.Encode(struct {
			Room  string            `json:"room"`
			About map[string]string `json:"about"`
		}{page.Room, about}); err != nil {
			return err
		}
	}
	for _, r := range page.Records {
		file, hasFile := r.Fields.File()
		path := ""
		if hasFile {
			path = files.save(page.Room, r, file)
		}
		if err := out.Encode(struct {
			Room string `json:"room"`
			Seq  uint64 `json:"seq"`
			Time string `json:"time"`
			Kind string `json:"kind"`
			Text string `json:"text"`

			File comms.File `json:"file,omitzero"`
			Path string     `json:"path,omitempty"`
		}{page.Room, r.Seq, timeInUserZone(c, r.Time).Format(time.RFC3339), r.Kind, r.Content, file, path}); err != nil {
			return err
		}
	}
	return nil
}
