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
		"help for none":    {[]string{"help", "fly"}, `there is no command "fly"; px --help lists them`},
		"extra argument":   {[]string{"status", "x"}, `"x"`},
		"send nowhere":     {[]string{"send", "hi"}, "px send needs --room"},
		"room behind it":   {[]string{"send", "hi", "--room", "go"}, "stands in the text"},
		"tail nowhere":     {[]string{"tail"}, "px tail needs --room"},
		"tail a room":      {[]string{"tail", "go"}, "px tail needs --room"},
		"direct, no end":   {[]string{"tail", "--direct", "--no-follow"}, "--direct and --no-follow do not go together"},
		"to and room":      {[]string{"send", "--user", "ada", "--to", "bob", "--room", "go", "hi"}, "--to and --room do not go together"},
		"invite to open":   {[]string{"create", "--invite", "bob", "board"}, "--invite is for private rooms"},
		"bad shard name":   {[]string{"shard", "--name", "S 1", "--data", dir}, `"S 1": use 1 to 32 of a-z`},
		"bad sync":         {[]string{"shard", "--name", "s1", "--data", dir, "--sync", "maybe"}, `"maybe": use normal or full`},
		"other's gossip":   {[]string{"shard", "--name", "s1", "--data", dir, "--gossip", "nowhere"}, `"nowhere": use host:port`},
		"a log nowhere":    {[]string{"router", "--data", dir, "--log", "foo"}, `"foo": use nats://`},
		"a log elsewhere":  {[]string{"router", "--data", dir, "--log", "http://127.0.0.1"}, "use nats://"},
		"no shards":        {[]string{"up", "--no-client", "--data", dir, "--shards", "0"}, "--shards 0: use 1 to 271"},
		"too many shards":  {[]string{"up", "--no-client", "--data", dir, "--shards", "272"}, "use 1 to 271"},
		"bad listen":       {[]string{"router", "--data", dir, "--listen", "nonsense"}, `"nonsense": use host:port`},
		"no such port":     {[]string{"router", "--data", dir, "--http", "127.0.0.1:99999"}, "use host:port"},
		"gossip's port":    {[]string{"router", "--data", dir, "--gossip", "127.0.0.1"}, "use host:port"},
		"bad advertise":    {[]string{"shard", "--name", "s1", "--data", dir, "--advertise", "bad:host:name"}, "bad:host:name"},
		"bad join":         {[]string{"shard", "--name", "s1", "--data", dir, "--join", "a:1,nonsense:abc:1"}, `--join "nonsense:abc:1"`},
		"bad user":         {[]string{"send", "--room", "go", "--user", "Bob", "hi"}, `"Bob" is no user name`},
		"bad id":           {[]string{"send", "--room", "go", "--id", "a b", "hi"}, `"a b" is no id`},
		"negative time":    {[]string{"send", "--room", "go", "--timeout", "-1s", "hi"}, "--timeout -1s: a time is not negative"},
		"a time of what":   {[]string{"send", "--room", "go", "--timeout", "1", "hi"}, "--timeout \"1\": use a time like 5s, 2m or 1h30m"},
		"no number":        {[]string{"tail", "--room", "go", "--count", "x"}, "--count \"x\": use a whole number"},
		"answer to what":   {[]string{"send", "--room", "go", "--answer", "first", "hi"}, "--answer \"first\": use a whole number"},
		"said by nobody":   {[]string{"delete", "go", "--from", "Eve", "--last", "10m"}, `"Eve" is no user name`},
		"last what":        {[]string{"delete", "go", "--from", "eve", "--last", "10"}, "--last \"10\": use a time like 30s, 10m, 1h or 2d"},
		"no time ago":      {[]string{"people", "--last", "-1h", "arrivals"}, "--last \"-1h\": use a time like 30s"},
		"no yes and no":    {[]string{"status", "--json=yes"}, "--json \"yes\": use true or false"},
		"since before":     {[]string{"tail", "--room", "go", "--since", "-5"}, "--since \"-5\": leave it out for what is new alone"},
		"since what":       {[]string{"tail", "--room", "go", "--since", "5@x"}, "--since \"5@x\": use the pos of a message in px tail --json, such as 5@1797904596657"},
		"less than none":   {[]string{"tail", "--room", "go", "--count", "-3"}, "--count -3: leave it out for no end"},
		"before it began":  {[]string{"stress", "fanout", "--duration", "-1s"}, "--duration -1s"},
		"no NATS":          {[]string{"shard", "--name", "s1", "--data", dir, "--nats-replicas", "3"}, "--nats-replicas is about NATS"},
		"no partition":     {[]string{"export", "--data", dir, "--leave-out", "271", "x"}, "--leave-out 271: there are partitions 0 to 270"},
		"no NATS either":   {[]string{"export", "--data", dir, "--nats-creds", "x", "x"}, "--nats-creds is about NATS"},
		"no data":          {[]string{"shard", "--name", "s1", "--data", ""}, `--data "": name a directory`},
		"send to no room":  {[]string{"send", "--room", "Bad Room", "hi"}, `"Bad Room" is no room name`},
		"send nothing":     {[]string{"send", "--room", "go", ""}, "nothing in the text"},
		"send blanks":      {[]string{"send", "--room", "go", " ", "\t"}, "nothing in the text"},
		"tail of no room":  {[]string{"tail", "--room", "##go"}, `"#go" is no room name`},
		"where no room":    {[]string{"where", "Go"}, `"Go" is no room name`},
		"rooms of no name": {[]string{"rooms", "--prefix", "GO"}, `"GO" is no room name`},
		"rooms of no text": {[]string{"rooms", "--prefix", "\xff"}, "no room's name begins so"},
		"create no room":   {[]string{"create", "#"}, `"" is no room name`},
		"do what to it":    {[]string{"room", "go", "king", "ada"}, `"king ada" is nothing that can be done to a room`},
		"no such owner":    {[]string{"room", "go", "owner", "ada!"}, `"ada!" is no user name`},
		"room of nothing":  {[]string{"room"}, "px room takes a room"},
		"people off":       {[]string{"people", "off"}, "px people takes claim, unclaim, device"},
		"open no room":     {[]string{"client", "--room", "Bad Room"}, `"Bad Room" is no room name`},
		"no address":       {[]string{"status", "--router", "a:b:c"}, `"a:b:c" is no router's address`},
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
