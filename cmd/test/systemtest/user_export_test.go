package systemtest

import (
	"slices"
	"strings"
	"testing"

	"positivity-exchange/comms"
)

// TestUserExportContainsOnlyOwnData exports with the user's key and with the secret. Other users' messages and settings
// must be absent.
func TestUserExportContainsOnlyOwnData(t *testing.T) {
	c, home := useSharedCluster(t), t.TempDir()
	t.Parallel()
	paula := func(args ...string) {
		t.Helper()
		if out, code := pxInHome(home, args...); code != 0 {
			t.Fatalf("px %s: %s", args, out)
		}
	}
	await(t, "paula has her name", func() bool {
		_, code := pxInHome(home, "user", "--router", c.router, "register", "paula")
		return code == 0
	})
	pete := connectWithKey(t, "pete", newKey(t), c.router)
	drainEvents(pete)
	paula("create", "--router", c.router, "--user", "paula", "--topic", "apples and pears", "orchard")
	paula("send", "--router", c.router, "--user", "paula", "--room", "orchard", "they are <ripe>")
	paula("send", "--router", c.router, "--user", "paula", "--to", "pete", "come and see")
	for _, room := range []string{"orchard", comms.Conversation("paula", "pete")} {
		if err := pete.Join(t.Context(), room, nil); err != nil {
			t.Fatal(err)
		}
		if _, err := pete.Send(t.Context(), room, "are they cherries?"); err != nil {
			t.Fatal(err)
		}
	}
	if err := pete.SetFact(t.Context(), comms.PersonalRoom("pete"), comms.Fact{Key: comms.FactIgnored + "paula", Value: "yes"}); err != nil {
		t.Fatal(err)
	}
	own, code := pxInHome(home, "user", "--router", c.router, "export", "paula")
	for _, want := range []string{
		`{"room":"@people","about":{"claimed":"20`, `"computer `, `{"room":"orchard","about":{"role.paula":"owner"}}`, `"text":"apples and pears"}`, `"text":"they are <ripe>"}`,
		`{"room":"paula+pete","seq":1,"time":"20`, `"text":"come and see"}`,
	} {
		if code != 0 || !strings.Contains(own, want) {
			t.Errorf("%d, no %s in\n%s", code, want, own)
		}
	}
	for _, others := range []string{"cherries", "ignore", "@pete"} {
		if strings.Contains(own, others) {
			t.Errorf("%s is in\n%s", others, own)
		}
	}
	byOperator, errs, _ := px("user", "--router", c.router, "--data", c.dir, "export", "paula")
	if sorted := func(text string) []string { return slices.Sorted(strings.Lines(text)) }; !slices.Equal(sorted(byOperator), sorted(own)) {
		t.Errorf("operators get\n%s%s and paula\n%s", byOperator, errs, own)
	}
	if out, code := pxInHome(t.TempDir(), "user", "--router", c.router, "--data", t.TempDir(), "export", "paula"); code != exitFailed || !strings.Contains(out, "no key for paula") {
		t.Errorf("a stranger gets %d, %s", code, out)
	}
	if _, err := pete.Said(t.Context(), comms.Place{Partition: 1 << 30}); err != nil {
		t.Errorf("a place behind the end: %v", err)
	}
}
