package accounts

import (
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
)

func TestFirstCodeOpensOnlyUnusedAccountsForSevenDays(t *testing.T) {
	d, now := New(), time.Now()
	apply := func(fact comms.Fact) { d.Apply(comms.Position{Seq: d.LastApplied().Seq + 1}, fact, true) }
	for _, fact := range []comms.Fact{
		Imported(ImportedUser{Name: "ada", DisplayName: "Ada L"}, false), Imported(ImportedUser{Name: "bot", Blocked: true}, false),
		{Key: "bob", Value: "key"}, {Key: "hooks", Value: "claimed tool"}, {Key: "ci", Value: "keyless"},
	} {
		apply(fact)
	}
	for _, name := range []string{"bot", "bob", "hooks", "ci", "nobody", "a-da"} {
		if _, err := d.Change(comms.ChangeName{User: name, Do: comms.FirstCode, Code: "hash"}, now); err == nil {
			t.Errorf("%s got a code", name)
		}
	}
	fact, err := d.Change(comms.ChangeName{User: "ada", Do: comms.FirstCode, Code: "hash"}, now)
	if err != nil {
		t.Fatal(err)
	}
	apply(fact)
	for after, expired := range map[time.Duration]bool{167 * time.Hour: false, 169 * time.Hour: true} {
		_, err := d.Change(comms.ChangeName{User: "ada", Do: comms.AddKey, Key: "key2", Code: "hash"}, now.Add(after))
		awaiting := d.AwaitingFirstCode(now.Add(after))
		if (err != nil) != expired || slices.Contains(awaiting, "ada") != expired || len(awaiting) > 1 {
			t.Errorf("after %v: got %v, and %q await a code", after, err, awaiting)
		}
		if err != nil && !strings.Contains(err.Error(), "or expired") {
			t.Errorf("after %v: the error %q does not name the cause", after, err)
		}
	}
}
