package systemtest

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// readmeScenario runs the shell blocks of a section of the README or the tutorial, and compares terminals with its text blocks.
type readmeScenario struct {
	t      *testing.T
	host   *manualHost
	blocks [][]string // the remaining blocks: each one's language is at index 1, and its content at index 2
}

// TestReadmeScenario runs the section's commands as printed, and requires every output that the section shows.
func TestReadmeScenario(t *testing.T) {
	testlevel.System(t)
	t.Parallel()
	s := newReadmeScenario(t, "README.md", "Watch rooms rebalance")
	s.next("text") // the diagram

	ada := s.runAll()
	ada.seeText("on s2")
	s.runAll()
	s.expect(ada)
	s.expectEnd()
}

// TestTutorialScenario does the same for the tutorial's first cluster.
func TestTutorialScenario(t *testing.T) {
	testlevel.System(t)
	t.Parallel()
	s := newReadmeScenario(t, "resources/docs/tutorial.md", "Your first cluster")

	ada := s.runAll()
	s.expect(ada)

	commands := shellCommands(s.next("sh"))
	before := s.awaitOutput(commands[0])
	top := s.host.run(t, hostOwner, commands[1])

	s.expect(s.runAll())
	s.expect(ada)
	s.expect(top)
	checkRebalance(t, before, s.awaitOutput(s.next("sh")))

	s.expect(s.runAll()) // the file
	s.expect(s.runAll()) // the relay
	s.expectEnd()
	s.host.run(t, hostOwner, "./px status").seeText("OWNED  ROOMS IN USE  SESSIONS")

	// The relay that bob has used must not become the server of ada, whose key is for the first router.
	ada.keys("C-q")
	ada.seeText("[exit status 0]")
	const header = "#general … on s3  2 here"
	s.host.run(t, hostOwner, "./px client --user ada").see(header, func(screen string) bool { return showsOutput(screen, header) })
}

func newReadmeScenario(t *testing.T, page, heading string) *readmeScenario {
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	_, section, _ := strings.Cut(read(page), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	host := bootManualHost(t)
	host.write(t, hostOwner+"/LICENSE", read("LICENSE"))
	host.write(t, "bin/go", "#!/bin/sh\nln -s \"$(command -v px)\" px\n") // TestMain has run the README's go build.
	blocks := regexp.MustCompile("(?ms)^ *```(\\w+)\n(.*?)^ *```").FindAllStringSubmatch(section, -1)
	return &readmeScenario{t, host, blocks}
}

// next returns the content of the next block, which must have the given language.
func (s *readmeScenario) next(language string) string {
	s.t.Helper()
	if len(s.blocks) == 0 || s.blocks[0][1] != language {
		s.t.Fatalf("the remaining blocks are %q, want one of %s first", s.blocks, language)
	}
	content := s.blocks[0][2]
	s.blocks = s.blocks[1:]
	return content
}

// runAll runs the commands of the next block, and returns the terminal of the last one.
func (s *readmeScenario) runAll() (last *pane) {
	s.t.Helper()
	for _, command := range shellCommands(s.next("sh")) {
		last = s.host.run(s.t, hostOwner, command)
	}
	return last
}

// expect waits until a terminal shows the next block.
func (s *readmeScenario) expect(w *pane) {
	s.t.Helper()
	want := s.next("text")
	w.see(want, func(screen string) bool { return showsOutput(screen, want) })
}

// expectEnd fails if the section has blocks that the test has not used.
func (s *readmeScenario) expectEnd() {
	s.t.Helper()
	if len(s.blocks) > 0 {
		s.t.Errorf("the test does not cover these blocks: %q", s.blocks)
	}
}

// awaitOutput repeats a command until it prints the next block, because the test is faster than gossip.
func (s *readmeScenario) awaitOutput(command string) (screen string) {
	s.t.Helper()
	want := s.next("text")
	await(s.t, want, func() bool {
		screen = s.host.run(s.t, hostOwner, command).screen()
		return showsOutput(screen, want)
	})
	return screen
}

// showsOutput reports whether a screen has the lines of want in order. It ignores white space, and … matches any text.
func showsOutput(screen, want string) bool {
	squeeze := func(text string) string { return strings.Join(strings.Fields(text), "") }
	pattern := squeeze(regexp.QuoteMeta(strings.ReplaceAll(want, "\n", "…")))
	return regexp.MustCompile(strings.ReplaceAll(pattern, "…", ".*")).MatchString(squeeze(screen))
}

// checkRebalance compares the output of px where before and after s3 has joined with the worst results of
// TestLongJoinsAndLeavesMoveFewPartitions in package membership.
func checkRebalance(t *testing.T, before, after string) {
	const maxMovedBetweenOthers, maxLoad = 0.037, 1.30
	was, _ := parsePlacement(before)
	is, largestShare := parsePlacement(after)
	toNew, betweenOthers := 0, 0
	for room, shard := range was {
		if is[room] == "s3" {
			toNew++
		} else if is[room] != shard {
			betweenOthers++
		}
	}
	if toNew != 6 || len(was) != 24 {
		t.Errorf("%d of %d rooms moved to s3, want 6 of 24 as in the README", toNew, len(was))
	}
	if float64(betweenOthers) > maxMovedBetweenOthers*float64(len(was)) {
		t.Errorf("%d rooms moved between s1 and s2:\n%s\n%s", betweenOthers, before, after)
	}
	if limit := maxLoad * 100 / 3; float64(largestShare) > limit {
		t.Errorf("a shard has %d%% of the partitions, want at most %.0f%%", largestShare, limit)
	}
}

// parsePlacement returns each room's shard in the output of px where, and the largest share in percent.
func parsePlacement(output string) (shards map[string]string, largestShare int) {
	shards = map[string]string{}
	shard := ""
	for word := range strings.FieldsSeq(output) {
		if strings.HasPrefix(word, "#") {
			shards[word] = shard
		} else if share, err := strconv.Atoi(strings.TrimSuffix(word, "%")); err == nil {
			largestShare = max(largestShare, share)
		} else {
			shard = word
		}
	}
	return shards, largestShare
}
