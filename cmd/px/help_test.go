package main

import (
	"errors"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/resources/docs"
)

// outputOf runs a command line in this process, and returns what it wrote to the app's writer.
func outputOf(t *testing.T, line string) (string, error) {
	var out strings.Builder
	app := newApp()
	app.Writer = &out
	err := cmdline.Run(t.Context(), app, strings.Fields("px "+line))
	return out.String(), err
}

func TestHelpFitsAndStartsWithAnExample(t *testing.T) {
	t.Setenv("HOME", "/"+strings.Repeat("long/", 30)) // Some defaults contain this path.
	names := []string{""}
	for _, command := range newApp().VisibleCommands() {
		names = append(names, command.Name)
	}
	for _, name := range names {
		help, err := outputOf(t, name+" --help")
		title, rest, _ := strings.Cut(help, "\n\n")
		if err != nil || !strings.HasPrefix(title, strings.TrimSpace("px "+name)+" - ") || !strings.HasPrefix(rest, "Examples:\n  ") {
			t.Errorf("px %s --help: %v\n%s", name, err, help)
		}
		for line := range strings.SplitSeq(help, "\n") {
			if utf8.RuneCountInString(line) > 80 {
				t.Errorf("px %s --help: line is too long: %s", name, line)
			}
		}
	}
}

// TestHelpShowsOneDefaultPerFlag guards against repeating a default that is added automatically.
func TestHelpShowsOneDefaultPerFlag(t *testing.T) {
	t.Parallel()
	app := newApp()
	for _, command := range app.Commands {
		for _, section := range cmdline.CommandHelp(app, command).Sections {
			for _, row := range section.Rows {
				if strings.Count(row.Text, "(default") > 1 || strings.HasPrefix(row.Term, "--") && strings.HasSuffix(row.Term, " VALUE") {
					t.Errorf("px %s: two defaults, or no name for the value: %v", command.Name, row)
				}
			}
		}
	}
}

// TestHelpFlagWorksInAnyPosition includes invalid command lines.
func TestHelpFlagWorksInAnyPosition(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"where general --help": "where", "stress fanout -h": "stress", "send -h hi": "send", "drain --fly s1 --help": "drain",
		"user --help register": "user register", "help user register ada": "user register", "user register -h": "user register",
		"room go ban eve --help": "room ban", "room go --help": "room", "--help send": "send",
	} {
		if help, err := outputOf(t, line); err != nil || !strings.HasPrefix(help, "px "+want+" - ") {
			t.Errorf("px %s: got %v, %.40q; want the help of px %s", line, err, help, want)
		}
	}
}

func TestHelpPrintsEveryTopic(t *testing.T) {
	t.Parallel()
	list, _ := outputOf(t, "help help")
	for _, topic := range docs.Topics() {
		page, _ := docs.Page(topic)
		if newApp().Command(topic) != nil {
			topic += ".md"
		}
		if got, err := outputOf(t, "help "+topic); err != nil || got != page || page == "" {
			t.Errorf("px help %s: got %v, %.40q", topic, err, got)
		}
		if !strings.Contains(list, "\n  "+strings.TrimSuffix(topic, ".md")+" ") {
			t.Errorf("px help help does not list %s", topic)
		}
	}
}

func TestMistypedCommandsGetSuggestions(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"stauts": "px status?", "sned": "px send?", "users": "px user?", "webhooks": "px webhook?", "regist": "px registration?",
		"ban eve": "px room ROOM ban?", "register": "px user register?", "user regster ada": "px user register?",
		"room go bna eve":       "px room ROOM ban?",
		"secret --data d rotat": "px secret rotate?", "invite lsit": "px invite list?", "help comands": "px help commands?",
		"status --jsno": "--json?", "xyzzy": "", "user xyzzy": "", "status --xyzzy": "",
		"serve": "px up?", "Start": "px up?", "login": "px client?", "dump": "px export?", "restore x": "px import?",
		"upgrade": "px help upgrading?", "user start": "",
	} {
		_, err := outputOf(t, line)
		if !errors.Is(err, cmdline.ErrUsage) {
			t.Errorf("px %s: got %v, want a usage error", line, err)
		} else if _, got, _ := strings.Cut(err.Error(), "did you mean "); !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("px %s: got %v, want the suggestion %q", line, err, want)
		}
	}
}

func TestSynonymsAreNotCommandsAndSuggestOne(t *testing.T) {
	t.Parallel()
	seen := map[string]bool{}
	for line, words := range cmdline.Synonyms {
		if err := checkCommandLine(t, strings.Fields(line), true); err != nil {
			t.Errorf("px %s: %v", line, err)
		}
		for _, word := range words {
			if newApp().Command(word) != nil || seen[word] {
				t.Errorf("%s is a command, or is listed twice", word)
			}
			seen[word] = true
		}
	}
}

// TestHelpSearchesHeadings does not name the pages, so that sections can move.
func TestHelpSearchesHeadings(t *testing.T) {
	t.Parallel()
	row := regexp.MustCompile(`(?m)^(.+?) +px (help \S+)$`)
	for _, query := range []string{"tls", "HTTPS", "upgrade", "restore", "systemd", "docker", "PxDiskFull", "reverse proxy", "bans"} {
		out, err := outputOf(t, "help "+query)
		rows := row.FindAllStringSubmatch(out, -1)
		if err != nil || len(rows) == 0 {
			t.Errorf("px help %s: got %v, %q", query, err, out)
		}
		for _, r := range rows {
			page, _ := outputOf(t, r[2])
			if !strings.Contains(strings.ReplaceAll(page, "`", ""), "# "+r[1]+"\n") {
				t.Errorf("px help %s: px %s has no section %q", query, r[2], r[1])
			}
		}
	}
}

func TestHelpPrintsTheProtocol(t *testing.T) {
	t.Parallel()
	page, err := outputOf(t, "help protocol")
	for _, want := range []string{"# Protocol reference\n", "heartbeat, or keep-alive", "message size"} {
		if err != nil || !strings.Contains(page, want) {
			t.Errorf("px help protocol: got %v, want a page with %q", err, want)
		}
	}
}

func TestHelpDoesNotReferToItself(t *testing.T) {
	t.Parallel()
	app := newApp()
	for _, command := range app.VisibleCommands() {
		help := strings.Join(strings.Fields(cmdline.CommandHelp(app, command).Text()), " ")
		if regexp.MustCompile(`px help ` + command.Name + `(?:[ ,;)]|\. |\.$)`).MatchString(help) {
			t.Errorf("the help of px %s refers to itself; add .md to the topic", command.Name)
		}
	}
}
