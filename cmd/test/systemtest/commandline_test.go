package systemtest

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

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
		"no shard's name":  {[]string{"shard", "--data", dir}, exitUsage, "px shard requires --name"},
		"bad log level":    {[]string{"shard", "--name", "s1", "--log-level", "loud"}, exitUsage, "loud"},
		"port in use":      {[]string{"shard", "--name", "s1", "--data", dir, "--listen", taken.Addr().String()}, exitFailed, "px: cannot listen on " + taken.Addr().String() + " (--listen): address already in use: choose another address, or port 0 for any free port\n"},
		"HTTP port in use": {[]string{"router", "--data", dir, "--listen", "127.0.0.1:0", "--http", taken.Addr().String()}, exitFailed, "px: cannot listen on " + taken.Addr().String() + " (--http): address already in use"},
		"rooms file":       {[]string{"shard", "--name", "s1", "--data", dir, "--rooms", rooms}, exitFailed, "twice"},
		"no rooms file":    {[]string{"shard", "--name", "s1", "--data", dir, "--rooms", rooms + "x"}, exitFailed, "rooms.jsonx"},
		"data is a file":   {[]string{"shard", "--name", "s1", "--data", rooms}, exitFailed, "data directory"},
		"not an address":   {[]string{"shard", "--name", "s1", "--data", dir, "--listen", "0.0.0.0:0"}, exitFailed, "other hosts reach 0.0.0.0:0: add --advertise HOST"},
		"no plain address": {[]string{"client", "--plain", "--router", "ftp://x:1"}, exitUsage, `invalid router address "ftp://x:1"`},
	} {
		t.Run(name, func(t *testing.T) {
			out, errs, code := px(c.args...)
			if code != c.code || out != "" || !strings.Contains(errs, c.want) || strings.Contains(errs, "panic") {
				t.Errorf("exited with %d, %q, %q; want %d and %q", code, out, errs, c.code, c.want)
			}
		})
	}
}

func TestInvalidEnvironmentVariableIsNamed(t *testing.T) {
	t.Parallel()
	up := []string{"up", "--data", t.TempDir()}
	for set, c := range map[string]struct {
		args []string
		want string
	}{
		"PX_NO_CLIENT=yes":      {up, "PX_NO_CLIENT \"yes\": use true or false; "},
		"PX_SHARDS=three":       {up, "PX_SHARDS \"three\": use a whole number; "},
		"PX_REQUEST_TIMEOUT=60": {[]string{"rooms"}, "PX_REQUEST_TIMEOUT \"60\": use a duration such as 30s or 1m\n"},
	} {
		cmd := exec.Command(pxBinary(), c.args...)
		cmd.Env = append(os.Environ(), set)
		out, err := cmd.CombinedOutput()
		if err == nil || cmd.ProcessState.ExitCode() != exitUsage || !strings.HasPrefix(string(out), "px: usage: "+c.want) {
			t.Errorf("%s: %v, %s", set, err, out)
		}
	}
}

// TestHelpListsJSONKeys matters because scripts are written from the help.
func TestHelpListsJSONKeys(t *testing.T) {
	router := useSharedCluster(t, "json").router
	t.Parallel()
	for _, command := range []string{"send --room json hello", "tail --room json --since 0 --count 1", "rooms --prefix gen", "where json", "status", "version"} {
		name, rest, _ := strings.Cut(command, " ")
		cmd := exec.Command(pxBinary(), append([]string{name, "--json"}, strings.Fields(rest)...)...)
		cmd.Env = append(os.Environ(), "PX_ROUTER="+router)
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("px %s: %v", command, err)
		}
		help := helpOf(t, name)
		printed, _, _ := strings.Cut(string(out), `"faults":`) // A busy machine may add this last field; see comms/PROTOCOL.md.
		for _, key := range regexp.MustCompile(`"([a-z]+)":`).FindAllStringSubmatch(printed, -1) {
			if !regexp.MustCompile(`(?s)--json prints.*\b` + key[1] + `\b.*\nOptions:`).MatchString(help) {
				t.Errorf("px %s: %s is missing from the help", name, key[1])
			}
		}
	}
}

// TestHelpIsValidAsRoomAndText guards against the command-line library treating the word as a subcommand.
func TestHelpIsValidAsRoomAndText(t *testing.T) {
	router := useSharedCluster(t).router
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

func TestRoomArgumentAcceptsHash(t *testing.T) {
	router := useSharedCluster(t).router
	t.Parallel()
	run := func(input, args string) (out string, code int) {
		command, rest, _ := strings.Cut(args, " ")
		return pxWithInput(input, append([]string{command, "--router", router}, strings.Fields(rest)...)...)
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
	// On a busy machine s1 may briefly be declared dead, and routers learn of new rooms with a delay.
	for args, want := range map[string]string{"where #our-room": "#our-room is served by s1", "rooms --prefix #our": "#our-room"} {
		await(t, "answer of px "+args+" with "+want, func() bool {
			out, code := run("", args)
			return code == 0 && strings.Contains(out, want)
		})
	}
}

func TestMessageWordsAreNotParsedAsFlags(t *testing.T) {
	router := useSharedCluster(t, "words").router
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

// TestMissingShardErrorIsReadable checks that the error is not a raw "context deadline exceeded".
func TestMissingShardErrorIsReadable(t *testing.T) {
	router := startRouter(t, t.TempDir()).addr("client")
	var waiting sync.WaitGroup
	for _, command := range []string{"where", "create"} {
		waiting.Go(func() {
			if _, errs, code := pxWithDefaultTimeout(command, "go", "--router", router); code != exitFailed || errs != "px: waiting for a shard that serves #go\npx: #go: no shard answered within 10s; check the cluster with px status\n" {
				t.Errorf("px %s: %d, %s", command, code, errs)
			}
		})
	}
	t.Parallel()
	waiting.Wait()
}

// TestStatusShowsDashForOtherRouters checks the figure that a router cannot know, because it only queries shards.
func TestStatusShowsDashForOtherRouters(t *testing.T) {
	asked := useSharedCluster(t).router
	t.Parallel()
	await(t, "a dash for the other router alone", func() bool {
		out, errs, code := px("status", "--router", asked)
		if code != 0 {
			t.Fatal(errs)
		}
		members := strings.Split(strings.TrimSpace(strings.Split(out, "\n\n")[1]), "\n")[1:] // Faults follow a blank line.
		right := len(members) == 4
		for _, line := range members {
			f := strings.Fields(line)
			right = right && len(f) == 8 && f[7] == comms.Release && (f[6] == "-") != (f[1] == "shard" || f[3] == asked)
		}
		return right
	})
}

// TestSilentRouterErrorIsReadable runs every command that only needs a router.
func TestSilentRouterErrorIsReadable(t *testing.T) {
	addr := fakeServer(t, func(string, comms.Command) []comms.Event { return nil })
	data := t.TempDir()
	if _, _, err := membership.LoadSecret(data, "", ""); err != nil {
		t.Fatal(err)
	}
	var waiting sync.WaitGroup
	for _, command := range []string{"status", "rooms", "drain s1 --data " + data} {
		waiting.Go(func() {
			args := append(strings.Fields(command), "--router", addr)
			if _, errs, code := pxWithDefaultTimeout(args...); code != exitFailed || errs != "px: waiting for the router's response\npx: the router did not answer within 10s\n" {
				t.Errorf("px %s: %d, %s", command, code, errs)
			}
		})
	}
	t.Parallel()
	waiting.Wait()
}

// TestNATSVariablesAreIgnoredWithoutNATS matters because the nats command uses the same variables.
func TestNATSVariablesAreIgnoredWithoutNATS(t *testing.T) {
	t.Setenv("NATS_CREDS", "creds")
	if _, errs, code := px("export", "--data", t.TempDir(), "x"); code != exitFailed || !strings.Contains(errs, "no cluster data") {
		t.Errorf("%d, %s", code, errs)
	}
}

// helpOf returns the help of a command.
func helpOf(t *testing.T, command string) string {
	t.Helper()
	out, errs, code := px(command, "--help")
	if code != 0 || !strings.HasPrefix(out, "px "+command+" - ") {
		t.Errorf("px %s --help: %d, %s%s", command, code, out, errs)
	}
	return out
}
