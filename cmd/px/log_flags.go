package main

import (
	"io"
	"log/slog"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

// This file gives every command the same log, which never reveals the name of a private room.

func logLevelFlag(preset string) cli.Flag {
	return cmdline.StringFlag("log-level", preset, "lowest `LEVEL` to log: debug, info, warn or error. Logs go to standard error")
}

func logFormatFlag() cli.Flag {
	return cmdline.StringFlag("log-format", "text",
		"`FORMAT` of the log: text for key=value pairs, or json for one object per record; ready lines and fatal errors stay text")
}

// loggerTo returns a logger that writes to w as --log-level and --log-format select. It redacts the names of private rooms,
// and receives the panics that the process contains.
func loggerTo(c *cli.Context, w io.Writer) (*slog.Logger, error) {
	var level slog.Level
	if err := level.UnmarshalText([]byte(c.String("log-level"))); err != nil {
		return nil, cmdline.Usagef("--log-level %q: use debug, info, warn or error", c.String("log-level"))
	}
	var logger *slog.Logger
	switch format := c.String("log-format"); format {
	case "", "text":
		logger = slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: level, ReplaceAttr: hidePrivateRooms}))
	case "json":
		logger = slog.New(slog.NewJSONHandler(w, &slog.HandlerOptions{Level: level, ReplaceAttr: editJSONLogAttr}))
	default:
		return nil, cmdline.Usagef("--log-format %q: use text or json", format)
	}
	contain.SetLogger(logger)
	return logger, nil
}

// editJSONLogAttr is like hidePrivateRooms, and logs structures as text. Their JSON would bypass String methods, and follow
// pointers that hidePrivateRooms does not check.
func editJSONLogAttr(groups []string, a slog.Attr) slog.Attr {
	if a.Value.Kind() == slog.KindAny {
		a.Value = slog.StringValue(a.Value.String())
	}
	return hidePrivateRooms(groups, a)
}

// hidePrivateRooms redacts the names of private rooms in a log attribute, including in errors.
func hidePrivateRooms(_ []string, a slog.Attr) slog.Attr {
	if kind := a.Value.Kind(); kind == slog.KindString || kind == slog.KindAny {
		if text := a.Value.String(); comms.IsPrivate(text) {
			a.Value = slog.StringValue(comms.HidePrivateRooms(text))
		}
	}
	return a
}
