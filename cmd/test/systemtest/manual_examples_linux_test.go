package systemtest

import (
	"cmp"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/cmd/internal/ops/chatimport/source/sourcetest"
	"positivity-exchange/resources/docs"
	"positivity-exchange/resources/testkit/testlevel"
)

// manualExample describes how to run the first shell example of a page. Its scripts have one command per line.
type manualExample struct {
	exempt string // why this test does not run the page; the other fields are then unused

	user    string         // who types the example and the check
	ownHost bool           // the example starts a cluster or changes all of it, so it cannot use the shared one
	needs   string         // a program other than px
	replace []string       // pairs of a placeholder and its value
	before  map[int]string // what hostOwner does before the example's Nth command, counted from 0
	check   string         // fails unless the example had the effect that the page describes
}

const (
	noCommands   = "it has no shell example"
	startOwnUp   = "px up --no-client --shards 1"
	checkWebPage = "until curl -fsS --noproxy '*' -o /dev/null http://127.0.0.1:8000/; do sleep 0.1; done"
)

// manualExamples has a row for every page of the manual.
var manualExamples = map[string]manualExample{
	"accounts": {user: hostMember, check: "px device list ada | grep 'this device'"},
	"backup": {
		user:   hostMember,
		before: map[int]string{0: "px send --room general 'keep this'"},
		check:  "grep -c 'keep this' rooms.jsonl && test -s rooms.jsonl.secret",
	},
	"clients":    {user: hostMember, ownHost: true, before: map[int]string{0: startOwnUp}},
	"clustering": {user: hostOwner, ownHost: true, check: "px machine token | grep pxjoin_"},
	"guide": {
		user: hostOwner, ownHost: true,
		replace: []string{"'https://chat.example.org/#invite=CODE'", `--user ada "$(cat link)"`}, // The form suggests no name.
		before:  map[int]string{0: startOwnUp + " --web 127.0.0.1:8000\npx invite 2>&1 | grep -o 'http[^ ]*#invite=[a-z0-9-]*' > link"},
		check:   "until px user list | grep ada; do sleep 0.1; done",
	},
	"moderation": {
		user: hostOwner, ownHost: true,
		before: map[int]string{0: startOwnUp},
		check:  "until px registration | grep invited; do sleep 0.1; done",
	},
	"monitoring": {user: hostMember},
	"moving": {
		user: hostOwner, ownHost: true,
		before: map[int]string{1: `sed -i 's/\t?\t/\tprivate\t/' plan.tsv`, 2: startOwnUp},
		check:  "grep ada links.tsv",
	},
	"networking": {user: hostOwner, ownHost: true, needs: "curl", check: checkWebPage},
	// No certificate authority is reachable here, so this shows only that the gateway starts.
	"notifications": {user: hostOwner, ownHost: true},
	"operations":    {user: hostMember},
	"security": {
		user: hostOwner, ownHost: true,
		before: map[int]string{0: startOwnUp + "\ncp /var/lib/px/secret old"},
		check:  "! cmp old /var/lib/px/secret && px send --room general hello",
	},
	"storage": {user: hostOwner, check: "until px audit | grep 'in #general'; do sleep 0.1; done"},
	"troubleshooting": {
		user: hostOwner, needs: "sqlite3",
		replace: []string{"DIR", "/var/lib/px"},
		before:  map[int]string{0: "px send --room general hello"},
	},
	"webhooks": {
		user: hostOwner, ownHost: true, needs: "curl",
		check: `curl -fsS -d done "$(px webhook create alerts ops)" && px search ops done`,
	},

	"benchmarks":   {exempt: "its commands measure for minutes on an idle host"},
	"bots":         {exempt: "TestLongManualBotsDoTheirTask runs its bots"},
	"commands":     {exempt: "it is generated from the help, whose examples TestDocumentedCommandLinesParse covers"},
	"contributing": {exempt: "its first example runs the tests"},
	"install":      {exempt: "scripts/setup installs the package, scripts/container runs the image, and TestLongChartFirstStart the chart"},
	"repair":       {exempt: "it requires three machines, one of them lost; the fault tests replace a machine"},
	"setup":        {exempt: "scripts/setup runs it under systemd"},
	"sso":          {exempt: "its first example requires an OIDC provider and systemd"},
	"tutorial":     {exempt: "TestTutorialScenario runs it"},

	"chatting":       {exempt: noCommands},
	"reminders":      {exempt: noCommands},
	"limits":         {exempt: noCommands},
	"metrics":        {exempt: noCommands},
	"protocol":       {exempt: noCommands},
	"release-notes":  {exempt: noCommands},
	"slash-commands": {exempt: noCommands},
	"upgrading":      {exempt: noCommands},
}

func TestEveryPageOfTheManualHasAnExampleRow(t *testing.T) {
	t.Parallel()
	for _, topic := range docs.Topics() {
		example, found := manualExamples[topic]
		switch blocks := codeBlocks(topic, "sh"); {
		case !found:
			t.Errorf("manualExamples has no row for %s.md: describe how to run its first example, or why it is exempt", topic)
		case example.exempt == noCommands && len(blocks) > 0:
			t.Errorf("%s.md has a shell example, so its row in manualExamples must run it or give another reason", topic)
		case example.exempt == "" && len(blocks) == 0:
			t.Errorf("%s.md lacks the example that its row in manualExamples runs", topic)
		}
	}
	for topic := range manualExamples {
		if !slices.Contains(docs.Topics(), topic) {
			t.Errorf("manualExamples has a row for %s.md, which does not exist", topic)
		}
	}
}

// TestLongManualExamplesWork runs the pages one at a time, in alphabetical order.
func TestLongManualExamplesWork(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	shared := bootManualHost(t)
	shared.run(t, hostOwner, startOwnUp)
	for _, topic := range slices.Sorted(maps.Keys(manualExamples)) {
		if example := manualExamples[topic]; example.exempt == "" {
			t.Run(topic, func(t *testing.T) { example.run(t, shared, topic) })
		}
	}
}

func (e manualExample) run(t *testing.T, host *manualHost, topic string) {
	if _, err := exec.LookPath(cmp.Or(e.needs, "sh")); err != nil {
		t.Skip(err)
	}
	if e.ownHost {
		host = bootManualHost(t)
	}
	if topic == "moving" {
		copySlackExport(t, filepath.Join(host.dir, e.user, "export.zip"))
	}
	runScript := func(user, script string) {
		for _, command := range shellCommands(script) {
			host.run(t, user, command)
		}
	}
	example := codeBlocks(topic, "sh")[0]
	for i, command := range shellCommands(strings.NewReplacer(e.replace...).Replace(example)) {
		runScript(hostOwner, e.before[i])
		runScript(e.user, command)
	}
	runScript(e.user, e.check)
}

// copySlackExport writes an export that links to no files, so that an import downloads nothing.
func copySlackExport(t *testing.T, to string) {
	t.Helper()
	export := sourcetest.Export{
		"users.json":              `[{"id": "U1", "name": "ada"}]`,
		"channels.json":           `[{"id": "C1", "name": "general", "members": ["U1"]}]`,
		"general/2020-09-20.json": `[{"type": "message", "user": "U1", "ts": "1600600000.000000", "text": "hello"}]`,
	}
	if err := os.Rename(export.Zip(t), to); err != nil {
		t.Fatal(err)
	}
}
