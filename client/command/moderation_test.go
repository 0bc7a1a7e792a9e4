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
		"none eve 2d":        "/none requires a username; only bans and mutes accept a duration, such as 10m, 1h or 2d",
		"ban":                "/ban requires a username",
		"speak names":        "guests=no",
		"speak":              "/speak requires one of these values: everyone, accounts, members, known (accounts at least a day old), or known with a minimum account age, as in known 10m",
		"slow 1m":            "slow=60",
		"slow no":            "slow=",
		"slow":               "/slow requires an interval between messages, such as 30s, or off",
		"slow 30 s":          "/slow requires an interval between messages, such as 30s, or off",
		"describe owners":    "topics=owners",
		"describe everybody": "topics=",
		"describe":           "/describe requires one of these values: owners, everyone",
		"describe eve":       "/describe requires one of these values: owners, everyone",
		"history 30d":        "keeps=2592000000",
		"history off":        "keeps=0",
		"history":            "/history requires a retention period of at least one hour, such as 12h or 30d, or off",
		"history 30m":        "/history requires a retention period of at least one hour, such as 12h or 30d, or off",
		"publish":            "page=yes",
		"publish search":     "page=search",
		"publish no":         "page=",
		"publish it":         "/publish accepts no argument (publish the room), search (publish it and allow search engines) or off (unpublish it)",
		"sing loudly":        `unknown room action "/sing loudly"`,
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
