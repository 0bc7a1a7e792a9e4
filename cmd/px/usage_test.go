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

// TestUsageErrors runs the commands in this process, which is faster than starting px, because they fail before doing
// anything. It redirects standard output, so it is not parallel.
func TestUsageErrors(t *testing.T) {
	dir := t.TempDir()
	printed, err := os.Create(filepath.Join(dir, "printed"))
	if err != nil {
		t.Fatal(err)
	}
	defer printed.Close()
	stdout := os.Stdout
	os.Stdout = printed
	defer func() { os.Stdout = stdout }()
	for name, c := range map[string]struct {
		args []string
		want string
	}{
		"help for none":    {[]string{"help", "fly"}, `unknown command or topic "fly"; px --help lists them`},
		"extra argument":   {[]string{"status", "x"}, `"x"`},
		"send nowhere":     {[]string{"send", "hi"}, "px send requires --room"},
		"room behind it":   {[]string{"send", "hi", "--room", "go"}, "inside the message text"},
		"tail nowhere":     {[]string{"tail"}, "px tail requires a room"},
		"host as room":     {[]string{"client", "chat.example.org"}, "px client https://chat.example.org"},
		"two rooms":        {[]string{"tail", "--room", "a", "go"}, "accepts one room"},
		"inbox, no end":    {[]string{"tail", "--inbox", "--no-follow"}, "--inbox and --no-follow cannot be combined"},
		"to and room":      {[]string{"send", "--user", "ada", "--to", "bob", "--room", "go", "hi"}, "--to and --room cannot be combined"},
		"invite to open":   {[]string{"create", "--invite", "bob", "board"}, "--invite requires --private"},
		"bad shard name":   {[]string{"shard", "--name", "S 1", "--data", dir}, `"S 1": use 1 to 32 characters: a-z`},
		"bad sync":         {[]string{"shard", "--name", "s1", "--data", dir, "--sync", "maybe"}, `"maybe": use normal or full`},
		"other's gossip":   {[]string{"shard", "--name", "s1", "--data", dir, "--gossip", "nowhere"}, `"nowhere": use host:port`},
		"a log nowhere":    {[]string{"router", "--data", dir, "--store", "foo"}, `"foo": use nats://`},
		"a log elsewhere":  {[]string{"router", "--data", dir, "--store", "http://127.0.0.1"}, "use nats://"},
		"no shards":        {[]string{"up", "--no-client", "--data", dir, "--shards", "0"}, "--shards 0: use 1 to 271"},
		"too many shards":  {[]string{"up", "--no-client", "--data", dir, "--shards", "272"}, "use 1 to 271"},
		"bad listen":       {[]string{"router", "--data", dir, "--listen", "nonsense"}, `"nonsense": use host:port`},
		"no such port":     {[]string{"router", "--data", dir, "--http", "127.0.0.1:99999"}, "use host:port"},
		"gossip's port":    {[]string{"router", "--data", dir, "--gossip", "127.0.0.1"}, "use host:port"},
		"bad advertise":    {[]string{"shard", "--name", "s1", "--data", dir, "--advertise", "bad:host:name"}, "bad:host:name"},
		"bad join":         {[]string{"shard", "--name", "s1", "--data", dir, "--join", "a:1,nonsense:abc:1"}, `--join "nonsense:abc:1"`},
		"bad user":         {[]string{"send", "--room", "go", "--user", "Bob", "hi"}, `"Bob" is not a valid username`},
		"bad id":           {[]string{"send", "--room", "go", "--id", "a b", "hi"}, `"a b" is not a valid ID`},
		"negative time":    {[]string{"send", "--room", "go", "--timeout", "-1s", "hi"}, "--timeout -1s: the duration cannot be negative"},
		"a time of what":   {[]string{"send", "--room", "go", "--timeout", "1", "hi"}, "--timeout \"1\": use a duration such as 5s, 2m or 1h30m"},
		"no number":        {[]string{"tail", "--room", "go", "--count", "x"}, "--count \"x\": use a whole number"},
		"answer to what":   {[]string{"send", "--room", "go", "--reply-to", "first", "hi"}, "--reply-to \"first\": use a whole number"},
		"said by nobody":   {[]string{"delete", "go", "--from", "Eve", "--last", "10m"}, `"Eve" is not a valid username`},
		"last what":        {[]string{"delete", "go", "--from", "eve", "--last", "10"}, "--last \"10\": use a duration such as 30s, 10m, 1h or 2d"},
		"no time ago":      {[]string{"user", "--last", "-1h", "logins"}, "--last \"-1h\": use a duration such as 30s"},
		"no yes and no":    {[]string{"status", "--json=yes"}, "--json \"yes\": use true or false"},
		"since before":     {[]string{"tail", "--room", "go", "--since", "-5"}, "--since \"-5\": a position cannot be negative; omit it to receive only new messages"},
		"since what":       {[]string{"tail", "--room", "go", "--since", "5@x"}, "--since \"5@x\": use a message's \"pos\" field from px tail --json, such as 5@1797904596657"},
		"less than none":   {[]string{"tail", "--room", "go", "--count", "-3"}, "--count -3: use a positive number"},
		"before it began":  {[]string{"stress", "fanout", "--duration", "-1s"}, "--duration -1s"},
		"no NATS":          {[]string{"shard", "--name", "s1", "--data", dir, "--nats-replicas", "3"}, "--nats-replicas requires NATS"},
		"no partition":     {[]string{"export", "--data", dir, "--skip-partition", "271", "x"}, "--skip-partition 271: use a partition from 0 to 270"},
		"no NATS either":   {[]string{"export", "--data", dir, "--nats-creds", "x", "x"}, "--nats-creds requires NATS"},
		"no data":          {[]string{"shard", "--name", "s1", "--data", ""}, `--data "": a directory is required`},
		"send to no room":  {[]string{"send", "--room", "Bad Room", "hi"}, `"Bad Room" is not a valid room name`},
		"send nothing":     {[]string{"send", "--room", "go", ""}, "the message is empty"},
		"send blanks":      {[]string{"send", "--room", "go", " ", "\t"}, "the message is empty"},
		"tail of no room":  {[]string{"tail", "--room", "#g o"}, `"g o" is not a valid room name`},
		"where no room":    {[]string{"where", "G o"}, `"G o" is not a valid room name`},
		"rooms of no name": {[]string{"rooms", "--prefix", "GO"}, `"GO" is not a valid room name`},
		"rooms of no text": {[]string{"rooms", "--prefix", "\xff"}, "invalid --prefix"},
		"create no room":   {[]string{"create", "#"}, `"" is not a valid room name`},
		"do what to it":    {[]string{"room", "go", "king", "ada"}, `unknown command "room king"`},
		"no such owner":    {[]string{"room", "go", "owner", "ada!"}, `"ada!" is not a valid username`},
		"room of nothing":  {[]string{"room"}, "px room requires a room"},
		"open no room":     {[]string{"client", "--room", "Bad Room"}, `"Bad Room" is not a valid room name`},
		"no address":       {[]string{"status", "--router", "a:b:c"}, `invalid router address "a:b:c"`},
		"stress nothing":   {[]string{"stress"}, "stress"},
		"stress what":      {[]string{"stress", "nosuch"}, "nosuch"},
		"stress two":       {[]string{"stress", "fanout", "rooms"}, ""},
		"stress nobody":    {[]string{"stress", "fanout", "--sessions", "0"}, ""},
		"window and rate":  {[]string{"stress", "fanout", "--window", "1", "--rate", "1"}, ""},
	} {
		app := newApp()
		args, err := cmdline.FlagsFirst(app, append([]string{"px"}, c.args...))
		if err == nil {
			err = app.RunContext(t.Context(), args)
		}
		if size, _ := printed.Seek(0, io.SeekCurrent); !errors.Is(err, cmdline.ErrUsage) || !strings.Contains(err.Error(), c.want) || size > 0 {
			t.Errorf("%s: ended with %v after %d bytes of output; want it to contain %q", name, err, size, c.want)
		}
	}
}
