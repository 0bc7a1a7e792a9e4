package command

import (
	"strings"
	"testing"
)

func TestModerationCommandsProduceFactsOrUsage(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"ban @Eve 2d":        "role.eve=banned until.eve=+172800000",
		"none eve":           "role.eve=",
		"none eve 2d":        "/none takes a name, and only a ban or a silence a time, such as 10m, 1h or 2d",
		"ban":                "/ban takes somebody's name",
		"speak names":        "guests=no",
		"speak":              "/speak takes everybody, names, known, known 10m, or members",
		"slow 1m":            "slow=60",
		"slow no":            "slow=",
		"slow":               "/slow takes a time between two messages, such as 30s, or no",
		"slow 30 s":          "/slow takes a time between two messages, such as 30s, or no",
		"describe owners":    "topics=owners",
		"describe everybody": "topics=",
		"describe":           "/describe takes owners or everybody",
		"describe eve":       "/describe takes owners or everybody",
		"history 30d":        "keeps=2592000000",
		"history off":        "keeps=0",
		"history":            "/history takes a time from one hour on, such as 12h or 30d, after which messages are removed, or off",
		"history 30m":        "/history takes a time from one hour on, such as 12h or 30d, after which messages are removed, or off",
		"publish":            "page=yes",
		"publish search":     "page=search",
		"publish no":         "page=",
		"publish it":         "/publish takes nothing, search to let search engines find the page, or no to end it",
		"sing loudly":        `"/sing loudly" is nothing that can be done to a room`,
	} {
		words := strings.Fields(line)
		facts, err := ModerationFacts("/"+words[0], words[0], words[1:])
		got := []string{}
		for _, fact := range facts {
			got = append(got, fact.Key+"="+fact.Value)
		}
		if err != nil {
			got = append(got, err.Error())
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
}
