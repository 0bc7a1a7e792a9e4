package accounts

import (
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// teamWith returns a directory with two operators, a member, a blocked account and a webhook account.
func teamWith(settings string) *Directory {
	d := New()
	for i, entry := range []comms.Fact{
		{Key: serverKey, Value: settings},
		{Key: "olga", Value: "KO operator"},
		{Key: "otto", Value: "KT operator"},
		{Key: "bob", Value: "KB returnable"},
		{Key: "eve", Value: "KE blocked"},
		{Key: "bot", Value: "claimed tool"},
	} {
		d.Apply(comms.Position{Seq: uint64(i + 1), Epoch: 1}, entry, true)
	}
	return d
}

func TestRecoveryByOperatorIsLimited(t *testing.T) {
	for _, test := range []struct{ settings, by, key, user, want string }{
		{RecoveryOff, "olga", "KO", "bob", "px access --recovery operators"},
		{RecoveryOperators, "olga", "KO", "otto", "requires the cluster secret"},
		{RecoveryOperators, "olga", "KO", "olga", "requires the cluster secret"},
		{RecoveryOperators, "olga", "KO", "eve", "is blocked"},
		{RecoveryOperators, "olga", "KO", "bot", "only for webhooks"},
		{RecoveryOperators, "olga", "KO", "b0b", "looks like bob"},
		{RecoveryOperators, "olga", "KO", "nobody", "no account is registered"},
		{RecoveryOperators, "olga", "KB", "bob", "only operators"},
		{RecoveryOperators, "bob", "KB", "bob", "only operators"},
	} {
		recovery := comms.ChangeName{User: test.user, Do: comms.RecoverCode, Code: "hash", By: test.by, Key: test.key}
		_, err := teamWith(test.settings).Change(recovery, time.Now())
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%+v: got %v", test, err)
		}
	}
}

func TestRecoveryMarksCannotBeRemoved(t *testing.T) {
	d, start := teamWith(RecoveryOperators), time.Now()
	apply := func(c comms.ChangeName, after time.Duration) (changed bool, err error) {
		c.User = "bob"
		fact, err := d.Change(c, start.Add(after))
		if fact.Key != "" {
			d.Apply(comms.Position{Seq: d.LastApplied().Seq + 1, Epoch: 1}, fact, true)
		}
		return fact.Key != "", err
	}
	for i, step := range []struct {
		change         comms.ChangeName
		after          time.Duration
		changes, fails bool
	}{
		{comms.ChangeName{Do: comms.RecoverCode, Code: "one", By: "olga", Key: "KO"}, 0, true, false},
		{comms.ChangeName{Do: comms.RecoverCode, Code: "one", By: "olga", Key: "KO"}, time.Second, false, false},
		{comms.ChangeName{Do: comms.AddCode, Code: "old", Key: "KB"}, 0, false, true},
		{comms.ChangeName{Do: comms.AddKey, Code: "one", Key: "K1"}, 4*time.Hour + time.Minute, false, true},
		{comms.ChangeName{Do: comms.AddKey, Code: "one", Key: "K1"}, 4*time.Hour - time.Minute, true, false},
		{comms.ChangeName{Do: comms.UnclaimName, Key: "K1"}, 0, false, true},
		{comms.ChangeName{Do: comms.RecoverCode, Code: "two", By: "otto", Key: "KT"}, 0, true, false},
		{comms.ChangeName{Do: comms.RecoverCode, Code: "three", By: "otto", Key: "KT"}, 0, true, false},
		{comms.ChangeName{Do: comms.RecoverCode, Code: "with-the-secret"}, 0, true, false},
	} {
		if changed, err := apply(step.change, step.after); changed != step.changes || (err != nil) != step.fails {
			t.Fatalf("step %d: changed %v, error %v", i, changed, err)
		}
	}
	restored := New()
	if !restored.Load(d.Save("id"), "id") {
		t.Fatal("cannot load the snapshot")
	}
	want := []comms.Recovery{{By: "olga", Time: start.UnixMilli()}, {By: "otto", Time: start.UnixMilli() + 2}}
	if got := restored.Recoveries("bob"); !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	for days, want := range map[time.Duration]bool{29: true, 31: false} {
		if got := d.RecentlyRecovered("bob", start.Add(days*24*time.Hour)); got != want {
			t.Errorf("after %d days: got %v", days, got)
		}
	}
}
