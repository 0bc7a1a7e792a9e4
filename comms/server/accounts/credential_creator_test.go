package accounts

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
)

func byOlga(do, user, secret string) comms.ChangeName {
	return comms.ChangeName{User: user, Do: do, Code: comms.HookKey(secret), Value: "general", By: "olga", Key: "olga"}
}

func storeEntry(d *Directory, name, value string) {
	d.Apply(comms.Position{Seq: d.LastApplied().Seq + 1, Epoch: 1}, comms.Fact{Key: name, Value: value}, true)
}

// teamOfEarlierRelease has the entries that 0.5.0 stores for olga's read token and her recovery of ada.
func teamOfEarlierRelease(t *testing.T) *Directory {
	d, now := establishedTeam(t), time.Now()
	storeEntry(d, "wall", comms.HookKey("old")+" reader:1:reader-private:board~k3f9q2x7 claimed tool")
	expires := now.Add(recoveryLifetime).Unix()
	storeEntry(d, "ada", fmt.Sprintf("claimed recovered:%d:olga code:code:%d", now.UnixMilli(), expires))
	return d
}

func TestCredentialsOfEarlierReleasesOutlastTheirCreator(t *testing.T) {
	d := teamOfEarlierRelease(t)
	applyNow(t, d, comms.ChangeName{User: "olga", Do: comms.DismissName})
	if _, works := d.Webhook(comms.HookKey("old")); !works {
		t.Error("the read token does not work")
	}
	applyNow(t, d, comms.ChangeName{User: "ada", Do: comms.AddKey, Key: "new", Code: "code"})
}

func TestOnlyTokensOfTheCurrentTermWork(t *testing.T) {
	d := establishedTeam(t)
	applyNow(t, d, byOlga(comms.AddReader, "bot", "first"))
	applyNow(t, d, comms.ChangeName{User: "olga", Do: comms.DismissName}, comms.ChangeName{User: "olga", Do: comms.AppointName})
	if got := d.Devices("bot", ""); len(got) != 0 {
		t.Errorf("got the webhooks %+v, want none", got)
	}
	applyNow(t, d, byOlga(comms.AddReader, "bot", "second"))
	if _, works := d.Webhook(comms.HookKey("second")); !works {
		t.Error("a token from the second term does not work")
	}
}

// Version 0.5.0 takes unknown tokens for devices, and writes those first.
func TestCreatorSurvivesAChangeByAnOlderVersion(t *testing.T) {
	d := establishedTeam(t)
	applyNow(t, d, byOlga(comms.AddReader, "bot", "secret"), comms.ChangeName{User: "olga", Do: comms.DismissName})
	e, _ := d.Entry("bot")
	tokens := strings.Fields(e.encode())
	i := slices.IndexFunc(tokens, func(token string) bool { return strings.HasPrefix(token, tokenCreator) })
	storeEntry(d, "bot", strings.Join(slices.Concat(tokens[i:i+1], tokens[:i], tokens[i+1:]), " "))
	if _, works := d.Webhook(comms.HookKey("secret")); works {
		t.Error("the token of a former operator works")
	}
}

func TestOperatorCannotCreateATokenForAPrivateRoom(t *testing.T) {
	c := byOlga(comms.AddReader, "bot", "secret")
	c.Value = "board~k3f9q2x7"
	if got := applyAt(establishedTeam(t), time.Now(), c); got != comms.CodeNotAllowed {
		t.Errorf("got %q, want %q", got, comms.CodeNotAllowed)
	}
}

func TestRemainingWebhooksOfAFormerOperator(t *testing.T) {
	d := teamOfEarlierRelease(t)
	bySecret := comms.ChangeName{User: "ci", Do: comms.AddHook, Code: comms.HookKey("ci"), Value: "general"}
	applyNow(t, d, byOlga(comms.AddHook, "bot", "posts"), byOlga(comms.AddReader, "bot", "reads"), bySecret)
	applyNow(t, d, comms.ChangeName{User: "olga", Do: comms.DismissName})
	for user, want := range map[string][]string{
		"olga": {"bot hook-general general", "wall reader-private (private room)"},
		"ada":  nil,
	} {
		var got []string
		for _, h := range d.RemainingWebhooks(user) {
			got = append(got, h.Account+" "+h.Name+" "+h.Room)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", user, got, want)
		}
	}
}
