package main

import (
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

func TestBadCommandLines(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	rooms := filepath.Join(dir, "rooms.json")
	if err := os.WriteFile(rooms, []byte(`[{"name":"a"},{"name":"a"}]`), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		args []string
		code int
		want string
	}{
		"unknown command":  {[]string{"fly"}, exitUsage, `"fly"`},
		"unknown flag":     {[]string{"status", "--fly"}, exitUsage, "-fly"},
		"no shard's name":  {[]string{"shard", "--data", dir}, exitUsage, "px shard needs --name"},
		"bad log level":    {[]string{"shard", "--name", "s1", "--log-level", "loud"}, exitUsage, "loud"},
		"port in use":      {[]string{"shard", "--name", "s1", "--data", dir, "--listen", taken.Addr().String()}, exitFailed, "px: --listen " + taken.Addr().String() + ": address already in use: name another, or port 0 for any free one\n"},
		"HTTP port in use": {[]string{"router", "--data", dir, "--listen", "127.0.0.1:0", "--http", taken.Addr().String()}, exitFailed, "px: --http " + taken.Addr().String() + ": address already in use"},
		"rooms file":       {[]string{"shard", "--name", "s1", "--data", dir, "--rooms", rooms}, exitFailed, "twice"},
		"no rooms file":    {[]string{"shard", "--name", "s1", "--data", dir, "--rooms", rooms + "x"}, exitFailed, "rooms.jsonx"},
		"data is a file":   {[]string{"shard", "--name", "s1", "--data", rooms}, exitFailed, "data directory"},
		"not an address":   {[]string{"shard", "--name", "s1", "--data", dir, "--listen", "0.0.0.0:0"}, exitFailed, "0.0.0.0:0 is no address that others can reach: add --advertise HOST"},
		"no plain address": {[]string{"client", "--plain", "--router", "http://x:1"}, exitUsage, `"http://x:1" is no router's address`},
	} {
		t.Run(name, func(t *testing.T) {
			out, errs, code := px(c.args...)
			if code != c.code || out != "" || !strings.Contains(errs, c.want) || strings.Contains(errs, "panic") {
				t.Errorf("ended with %d, %q, %q; want %d and a word of %q", code, out, errs, c.code, c.want)
			}
		})
	}
}

// TestWrongUsage is refused before a command does anything, so the commands run in this process: to start
// px for each takes long. As the test takes the process's standard output, it is not parallel.
func TestWrongUsage(t *testing.T) {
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
			t.Errorf("%s: ended with %v after %d bytes of output; want a word of %q", name, err, size, c.want)
		}
	}
}

// TestBadVariables: the error names the variable, since no flag was typed.
func TestBadVariables(t *testing.T) {
	t.Parallel()
	up := []string{"up", "--data", t.TempDir()}
	for set, c := range map[string]struct {
		args []string
		want string
	}{
		"PX_NO_CLIENT=yes": {up, "PX_NO_CLIENT \"yes\": use true or false; "},
		"PX_SHARDS=three":  {up, "PX_SHARDS \"three\": use a whole number; "},
		"PX_PATIENCE=60":   {[]string{"rooms"}, "PX_PATIENCE \"60\": use a time such as 30s or 1m\n"},
	} {
		cmd := exec.Command(binary, c.args...)
		cmd.Env = append(os.Environ(), set)
		out, err := cmd.CombinedOutput()
		if err == nil || cmd.ProcessState.ExitCode() != exitUsage || !strings.HasPrefix(string(out), "px: usage: "+c.want) {
			t.Errorf("%s: %v, %s", set, err, out)
		}
	}
}

// helping lets one test at a time parse a command line in this process: all write to the library's one flag for help.
var helping sync.Mutex

// helpOf returns what a command line that asks for help prints, in this process.
func helpOf(t *testing.T, line string) string {
	t.Helper()
	helping.Lock()
	defer helping.Unlock()
	var out strings.Builder
	app := newApp()
	app.Writer = &out
	args, err := cmdline.FlagsFirst(app, strings.Fields("px "+line))
	if err == nil {
		err = app.RunContext(t.Context(), args)
	}
	if name, _, _ := strings.Cut(line, " "); err != nil || !strings.Contains(out.String(), "\n   px "+name+" - ") || !strings.Contains(out.String(), "OPTIONS") {
		t.Errorf("px %s: %v, %s", line, err, out.String())
	}
	return out.String()
}

// TestHelpTellsOneDefault of a flag: the library adds those that it sees.
func TestHelpTellsOneDefault(t *testing.T) {
	t.Parallel()
	for _, command := range newApp().Commands {
		for line := range strings.Lines(helpOf(t, command.Name+" --help")) {
			if strings.Count(line, "(default") > 1 {
				t.Errorf("px %s: %s", command.Name, line)
			}
		}
	}
}

// TestHelpTellsWhatJSONHolds: a script is written by it.
func TestHelpTellsWhatJSONHolds(t *testing.T) {
	router := shared(t, "json").router
	t.Parallel()
	for _, command := range []string{"send --room json hello", "tail --room json --since 0 --count 1", "rooms --prefix gen", "where json", "status", "version"} {
		name, rest, _ := strings.Cut(command, " ")
		cmd := exec.Command(binary, append([]string{name, "--json"}, strings.Fields(rest)...)...)
		cmd.Env = append(os.Environ(), "PX_ROUTER="+router)
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("px %s: %v", command, err)
		}
		help := helpOf(t, name+" --help")
		printed, _, _ := strings.Cut(string(out), `"faults":`) // the last field, which a busy machine may add: comms/PROTOCOL.md describes it
		for _, key := range regexp.MustCompile(`"([a-z]+)":`).FindAllStringSubmatch(printed, -1) {
			if !regexp.MustCompile(`(?s)--json prints.*\b` + key[1] + `\b.*OPTIONS`).MatchString(help) {
				t.Errorf("px %s: %s is not told of", name, key[1])
			}
		}
	}
}

// TestHelpIsGivenAnywhere on a command line that is right or wrong.
func TestHelpIsGivenAnywhere(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"where --help", "where general --help", "stress fanout -h", "send -h hi", "drain --fly s1 --help", "shard --help"} {
		helpOf(t, line)
	}
}

// TestHelpIsARoomAndAWord: the command-line library takes it for a command.
func TestHelpIsARoomAndAWord(t *testing.T) {
	router := shared(t).router
	t.Parallel()
	if out, errs, code := px("send", "--router", router, "--room", "help", "--json", "help", "me"); code != 0 || !strings.Contains(out, `"seq":1`) {
		t.Errorf("send: %d, %s%s", code, out, errs)
	}
	if out, errs, code := px("where", "help", "--router", router, "--json"); code != 0 || !strings.Contains(out, `"room":"help"`) {
		t.Errorf("where: %d, %s%s", code, out, errs)
	}
	if out, _, code := px("tail", "--router", router, "--room", "help", "--since", "0", "--count", "1"); code != 0 || !strings.Contains(out, "help me") {
		t.Errorf("tail: %d, %s", code, out)
	}
}

// TestRoomsAreNamedAsTheyArePrinted, with a '#', or without.
func TestRoomsAreNamedAsTheyArePrinted(t *testing.T) {
	router := shared(t).router
	t.Parallel()
	run := func(input, args string) (out string, code int) {
		command, rest, _ := strings.Cut(args, " ")
		return pxReading(input, append([]string{command, "--router", router}, strings.Fields(rest)...)...)
	}
	for _, c := range []struct {
		input, args, want string
	}{
		{"", "create #our-room", ""},
		{"", "send --room #our-room hello", ""},
		{"", "tail --room #our-room --since 0 --count 1", ": hello\n"},
		{"/where\n", "client --plain --room #our-room", "* you are in #our-room"},
	} {
		if out, code := run(c.input, c.args); code != 0 || !strings.Contains(out, c.want) {
			t.Errorf("px %s: %d, %s; want %q", c.args, code, out, c.want)
		}
	}
	// A busy machine may take s1 for dead for a moment, and a router hears of a new room after it was made.
	for args, want := range map[string]string{"where #our-room": "#our-room is served by s1", "rooms --prefix #our": "#our-room"} {
		await(t, "answer of px "+args+" with "+want, func() bool {
			out, code := run("", args)
			return code == 0 && strings.Contains(out, want)
		})
	}
}

// TestWordsOfAMessageAreNoFlags, whatever they look like.
func TestWordsOfAMessageAreNoFlags(t *testing.T) {
	router := shared(t, "words").router
	t.Parallel()
	texts := []string{"try px -h", "room for one", "-- is a dash", "-h", "- or --room rust"}
	for _, text := range texts {
		args := strings.Fields(text)
		if strings.HasPrefix(text, "-") {
			args = append([]string{"--"}, args...)
		}
		if out, errs, code := px(append([]string{"send", "--router", router, "--room", "words"}, args...)...); code != 0 || out != "" {
			t.Errorf("%s: %d, %s%s", text, code, out, errs)
		}
	}
	if got := storedTexts(t, router, "words", len(texts)); !slices.Equal(got, texts) {
		t.Errorf("stored %q, sent %q", got, texts)
	}
}

// TestNoShardIsSaidInWords, not as the library's deadline.
func TestNoShardIsSaidInWords(t *testing.T) {
	router := startRouter(t, t.TempDir()).addr("client")
	var waiting sync.WaitGroup
	for _, command := range []string{"where", "create"} {
		waiting.Go(func() {
			if _, errs, code := pxWaiting(command, "go", "--router", router); code != exitFailed || errs != "px: waiting for a shard that serves #go\npx: #go: no shard answered within 10s; px status shows who is there\n" {
				t.Errorf("px %s: %d, %s", command, code, errs)
			}
		})
	}
	t.Parallel()
	waiting.Wait()
}

// TestStatusOfWhatIsNotKnown is a dash: a router asks shards, not the others.
func TestStatusOfWhatIsNotKnown(t *testing.T) {
	asked := shared(t).router
	t.Parallel()
	await(t, "a dash for the other router alone", func() bool {
		out, errs, code := px("status", "--router", asked)
		if code != 0 {
			t.Fatal(errs)
		}
		members := strings.Split(strings.TrimSpace(strings.Split(out, "\n\n")[1]), "\n")[1:] // faults follow after an empty line
		right := len(members) == 4
		for _, line := range members {
			f := strings.Fields(line)
			right = right && len(f) == 7 && (f[6] == "-") != (f[1] == "shard" || f[3] == asked)
		}
		return right
	})
}

// TestASilentRouterIsSaidInWords, by all that only a router answers.
func TestASilentRouterIsSaidInWords(t *testing.T) {
	addr := fakeServer(t, func(string, comms.Command) []comms.Event { return nil })
	data := t.TempDir()
	if _, _, err := membership.LoadSecret(data, "", ""); err != nil {
		t.Fatal(err)
	}
	var waiting sync.WaitGroup
	for _, command := range []string{"status", "rooms", "drain s1 --data " + data} {
		waiting.Go(func() {
			args := append(strings.Fields(command), "--router", addr)
			if _, errs, code := pxWaiting(args...); code != exitFailed || errs != "px: waiting for the router's answer\npx: the router did not answer within 10s\n" {
				t.Errorf("px %s: %d, %s", command, code, errs)
			}
		})
	}
	t.Parallel()
	waiting.Wait()
}
