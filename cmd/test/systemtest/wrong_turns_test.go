package systemtest

import (
	"cmp"
	"encoding/json"
	"net"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testlevel"
)

// wrongTurn is a command that a new user runs too early, or with a wrong flag. The words in capitals are replaced.
type wrongTurn struct {
	running string // the nodes that run before
	command string
	cause   string // the screen shows this
	advice  string // and this, if the command cannot work
	start   string // the node that the advice asks for
	again   string // the corrected command; empty repeats the first one
}

func wrongTurns() []wrongTurn {
	const both, shardAdvice = "shard router", "px shard --name NAME"
	turns := []wrongTurn{
		{"", "SHARD", "found no other node", "px router", "router", "STATUS"},
		{"", "ROUTER", "found no other node", shardAdvice, "shard", "STATUS"},
		{"shard", "ROUTER", "ready router", "", "", "STATUS"},
		{"router", "SHARD", "ready shard", "", "", "STATUS"},
		{"", "CLIENT", "connection refused", "px up", "up", ""},
		{"", "STATUS", "connection refused", "px up", "up", ""},
		{"", "TOP", "no cluster is running", "px up", "up", ""},
		{"", "REBALANCE", "no cluster is running", "px up", "up", ""},
		{"shard", "CLIENT", "connection refused", "px router", "router", ""},
		{"shard", "STATUS", "connection refused", "px router", "router", ""},
		{"shard", "TOP", "no router answers", "px router", "router", ""},
		{"router", "CLIENT", "no shard is running", shardAdvice, "shard", ""},
		{"router", "CLIENT --plain", "no shard is running", shardAdvice, "shard", "CLIENT"},
		{"router", "STATUS", "no shard is running", shardAdvice, "shard", ""},
		{"router", "TOP", "no shard is running", shardAdvice, "shard", ""},
		{both, "CLIENT --router 127.0.0.1:1", "connection refused", "Enter connects", "", "CLIENT"},
		{both, "STATUS --router 127.0.0.1:1", "connection refused", "--router ADDR", "", "STATUS"},
		{both, "STATUS --router PEER", "is a shard", "px router prints", "", "STATUS"},
		{both, "STATUS --data OTHER --secret-file WRONG", "s1 shard active", "", "", ""},
		{both, "TOP --router 127.0.0.1:1", "no router answers", "--router ADDR", "", "TOP"},
		{both, "TOP --data OTHER", "no cluster secret", "--data", "", "TOP"},
		{both, "TOP --secret-file WRONG", "another cluster's secret", "--secret-file", "", "TOP"},
	}
	for node, other := range map[string]string{"SHARD": "router", "ROUTER": "shard"} {
		turns = append(turns, []wrongTurn{
			{other, node + " --data OTHER", "found no other node", "the same --data", "", node},
			{other, node + " --secret-file WRONG", "with another secret", "status 1", "", node},
			{other, node + " --secret-file WRONG --join GOSSIP", "rejected this node", "status 1", "", node},
			{other, node + " --data OTHER --join GOSSIP", "rejected this node", "the same --data", "", node},
			{other, node + " --data OTHER --join PEER", "not the gossip address", "omit --join", "", node},
			{other, node + " --join 192.0.2.1", "share their storage", "px up --peers", "", node},
		}...)
	}
	return turns
}

func TestLongEveryWrongTurnShowsTheWayBack(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	for _, turn := range wrongTurns() { // In sequence, because a port must stay free until its router starts.
		t.Run(turn.running+":"+turn.command, turn.try)
	}
}

func (turn wrongTurn) try(t *testing.T) {
	data, router := " --data "+t.TempDir(), freeAddr(t)
	node, at := data+" --gossip 127.0.0.1:0", " --router "+strings.Replace(router, "127.0.0.1", "localhost", 1)
	names := []string{
		"SHARD", "shard --name s1" + node, "ROUTER", "router --http off --listen " + router + node,
		"UP", "up --no-client --http off --listen " + router + node,
		"CLIENT", "client --user ada" + at, "STATUS", "status" + at + data, "TOP", "top --once" + at + data,
		"REBALANCE", "rebalance --window 1s" + at + data, "OTHER", t.TempDir(), "WRONG", secretFile(t),
	}
	expand := func(command string) string { return strings.NewReplacer(names...).Replace(command) }
	startNodes := func(kinds string) {
		for kind := range strings.FieldsSeq(strings.ToUpper(kinds)) {
			p := start(t, strings.Fields(expand(kind))...)
			names = append(names, "GOSSIP", p.addr("gossip"), "PEER", p.addr("client"))
		}
	}
	term := newTerminal(t)
	run := func(window, command string) *pane {
		return term.open(window, 700, 20, "trap : INT; PX_REQUEST_TIMEOUT= "+pxBinary()+" "+expand(command)+"; echo status $?; exec cat")
	}
	see := func(w *pane, text string) {
		await(t, "the text "+text, func() bool { return strings.Contains(words(w.screen()), text) })
	}
	startNodes(turn.running)
	began, first := time.Now(), run("first", turn.command)
	see(first, turn.cause)
	see(first, turn.advice)
	t.Logf("explained after %.1f s", time.Since(began).Seconds())

	startNodes(turn.start)
	switch next := cmp.Or(turn.again, turn.command); next {
	case "CLIENT":
		if next != turn.command { // The first client would otherwise continue by itself.
			first = run("second", next+" --user bob")
		}
		see(first, "no messages yet")
	case "REBALANCE":
		awaitOutput(t, t.TempDir(), 0, "too few messages", strings.Fields(expand(next))...)
	case "SHARD", "ROUTER":
		if turn.cause == "found no other node" {
			first.keys("C-c")
		}
		see(first, "status ")
		startNodes(next)
		next = "STATUS"
		fallthrough
	default:
		awaitOutput(t, t.TempDir(), 0, "s1 ", strings.Fields(expand(next))...)
	}
}

func TestNodesThatShareAWrongSecretAllStop(t *testing.T) {
	t.Parallel()
	dir, wrong := t.TempDir(), secretFile(t)
	startShard(t, dir, "s1")
	var strays sync.WaitGroup
	for _, name := range []string{"s2", "s3"} {
		strays.Go(func() {
			stray := exec.CommandContext(testContext(t), pxBinary(), "shard", "--name", name, "--data", dir, "--gossip", "127.0.0.1:0", "--secret-file", wrong)
			if _, errs, code := runCommand(stray); code != exitFailed || !strings.Contains(errs, "with another secret") {
				t.Errorf("%s: got status %d and %q, want a rejection", name, code, errs)
			}
		})
	}
	strays.Wait()
}

// A forwarded port accepts connections, and closes them while the node behind it is down.
func TestSeedThatIsDownBehindAProxyRejectsNobody(t *testing.T) {
	t.Parallel()
	proxy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	link := &slowLink{dial: dialTCP}
	link.copying.Go(func() { link.serve(proxy, "127.0.0.1:1") })
	defer link.close()
	defer proxy.Close()
	startShard(t, t.TempDir(), "s1", "--join", proxy.Addr().String()) // fails unless the shard becomes ready
}

func TestUpInTheBackgroundServesAndStops(t *testing.T) {
	t.Parallel()
	router := freeAddr(t)
	up := pxBinary() + " up --shards 1 --http off --gossip 127.0.0.1:0 --listen " + router + " --data " + t.TempDir()
	w := newTerminal(t).open("shell", 200, 50, "bash -mc '"+up+" & trap \"kill $!\" HUP; read; kill $!; wait $!; echo status $?; cat'")
	w.seeText("ready router")
	sendMessages(t, router, "general", "hello")
	w.keys("Enter")
	w.seeText("status 0")
}

func TestServersLogJSON(t *testing.T) {
	t.Parallel()
	shard := startShard(t, t.TempDir(), "s1", "--log-format", "json", "--log-level", "debug")
	awaitLog(t, shard, `"msg":"taking over partitions","member":"s1","count":271`)
	shard.kill()
	for line := range strings.Lines(shard.log()) {
		var record struct{ Time, Level, Msg string }
		if err := json.Unmarshal([]byte(line), &record); err != nil || record.Level == "" {
			t.Errorf("got the line %q: %v", line, err)
		}
	}
	_, errs, code := runCommand(exec.Command(pxBinary(), "router", "--data", t.TempDir(), "--log-format", "xml"))
	if code != exitUsage || !strings.Contains(errs, "text or json") {
		t.Errorf("got status %d and %q, want a usage error", code, errs)
	}
}

func TestShortNameOfAPrivateRoomLeadsToItsFullName(t *testing.T) {
	t.Parallel()
	dir, home := t.TempDir(), t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	awaitOutput(t, home, 0, "", "user", "register", "--router", router, "ada")
	awaitOutput(t, home, 0, "board~", "create", "--router", router, "--user", "ada", "--private", "board")
	for _, line := range []string{"send --room board salaries", "tail board", "tail --room board", "search board salaries"} {
		args := slices.Insert(strings.Fields(line), 1, "--router", router, "--user", "ada")
		if out := awaitOutput(t, home, exitFailed, "full name board~", args...); strings.Contains(out, "px create") {
			t.Errorf("px %s advises a public namesake: %s", line, out)
		}
	}
	awaitOutput(t, home, 0, "the new #board is public", "create", "--router", router, "--user", "ada", "board")
}
