package accounts

import (
	"testing"
	"time"

	"positivity-exchange/comms"
)

// Words such as "one" stand for the fingerprints of secrets.
func TestClusterIDSurvivesSecretRotation(t *testing.T) {
	d := New()
	for i, step := range []struct {
		value, code string
		has         string // secrets that a node has
		name        string // cluster ID that this node sees
		missed      bool
	}{
		{"", "", "one", "", false},
		{"new one two", "first", "one", "first", false},
		{"new one two", "first", "two one", "first", false}, // a retry after a lost response
		{"use two one", "other", "two", "first", false},
		{"", "", "one", "first", true}, // a node that has been down since before the rotation
		{"drop two", "other", "two", "first", false},
		{"", "", "one", "", true},
		{"new two three", "other", "two", "first", false},
		{"drop three", "other", "three", "first", false},
		{"", "", "five", "", true},                              // a backup restored with a different secret
		{"new five six", "second", "five six", "second", false}, // the restored backup is a different cluster
	} {
		records := d.LastApplied().Seq
		if step.value != "" {
			fact, err := d.Change(comms.ChangeName{User: comms.OperatorUser, Do: comms.ChangeSecret, Code: step.code, Value: step.value}, time.Now())
			if err != nil {
				t.Fatal(err)
			}
			if fact.Key != "" {
				d.Apply(comms.Position{Seq: records + 1, Epoch: 1}, fact, true)
			}
		}
		if i == 2 && d.LastApplied().Seq != records {
			t.Error("a retried step was stored twice")
		}
		again := NewUnloaded()
		again.Load(d.Save("log"), "log")
		for _, d := range []*Directory{d, again} {
			if name, missed := d.Cluster(step.has), d.HasMissedSecret(step.has); name != step.name || missed != step.missed {
				t.Errorf("step %d: %q, missed %t", i+1, name, missed)
			}
		}
	}
}
