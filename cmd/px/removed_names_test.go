package main

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/cmd/internal/cmdline"
)

func TestRemovedNamesStopTheCommand(t *testing.T) {
	for _, c := range []struct{ line, variable, file, want string }{
		{line: "shard --name s1", variable: "PX_LOG", want: "PX_LOG is now PX_STORE"},
		{line: "up --no-client", variable: "PX_HISTORY", want: "PX_HISTORY is now PX_RETENTION"},
		{line: "status", variable: "PX_PATIENCE", want: "PX_PATIENCE is now PX_REQUEST_TIMEOUT"},
		{line: "export -", file: "PX_LOG=nats://127.0.0.1", want: "PX_LOG is now PX_STORE"},
		{line: "router --check-config", file: "PX_PHONES=ntfy.sh", want: "PX_PHONES is now PX_PUSH_HOST"},
		{line: "router --check-config", file: "SHARD_OPTIONS=--talk-rate=5", want: "--talk-rate is now --rate-limit"},
		{line: "shard --name s1 --log nats://127.0.0.1", want: "--log is now --store"},
		{line: "ssh --places 5", want: "--places is now --max-sessions"},
		{line: "invite --places 5", want: "--places is now --uses"},
		{line: "user --why spam block eve", want: "--why is now --reason"},
		{line: "react go 5 --back tada", want: "--back is now --remove"},
		{line: "people claim ada", want: "px people is now px user"},
		{line: "room go history 30d", want: "px room ROOM history is now px room ROOM retention"},
		{line: "secret change", want: "px secret change is now px secret rotate"},
	} {
		t.Run(c.line, func(t *testing.T) {
			dir := t.TempDir()
			t.Setenv("PX_DATA", filepath.Join(dir, "data"))
			args := strings.Fields("px " + c.line)
			if c.variable != "" {
				t.Setenv(c.variable, "1")
			}
			if name, _, isSet := strings.Cut(c.file, "="); isSet {
				t.Setenv(name, "") // The test's end then removes what px has read from the file.
				path := filepath.Join(dir, "px.conf")
				if err := errors.Join(os.Unsetenv(name), os.WriteFile(path, []byte(c.file), 0o600)); err != nil {
					t.Fatal(err)
				}
				args = append(args, "--env-file", path)
			}
			app := newApp()
			app.Writer, app.ErrWriter = io.Discard, io.Discard
			if err := cmdline.Run(t.Context(), app, args); !errors.Is(err, cmdline.ErrUsage) || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want the usage error %q", err, c.want)
			}
			if exists(filepath.Join(dir, "data")) {
				t.Error("px has created a data directory")
			}
		})
	}
}
