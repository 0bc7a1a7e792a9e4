package accounts

import (
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// A name is released only if its next owner could not inherit anything.
func TestUnregisterConditions(t *testing.T) {
	do := func(what, key string) comms.ChangeName { return comms.ChangeName{User: "ada", Do: what, Key: key} }
	for name, c := range map[string]struct {
		before  []comms.ChangeName // applied after ada registers
		after   time.Duration
		key     string
		refused string // part of the error; empty if the name is released
	}{
		"a mistyped name":                 {nil, time.Minute, "A", ""},
		"after an hour":                   {nil, time.Hour, "A", ""},
		"later":                           {nil, time.Hour + time.Millisecond, "A", "more than an hour ago"},
		"once she has said something":     {[]comms.ChangeName{do(comms.UseName, "A")}, 0, "A", "it has messages"},
		"once somebody has given a role":  {[]comms.ChangeName{do(comms.UseName, "")}, 0, "A", "it has messages"},
		"once she is an operator":         {[]comms.ChangeName{do(comms.AppointName, ""), do(comms.DismissName, "")}, 0, "A", "it has messages"},
		"with another computer":           {[]comms.ChangeName{do(comms.AddKey, "B")}, 0, "A", "more than one device"},
		"once that one is removed":        {[]comms.ChangeName{do(comms.AddKey, "B"), {User: "ada", Do: comms.RemoveKey, Device: defaultDeviceName("B")}}, 0, "A", ""},
		"with a code for another one":     {[]comms.ChangeName{{User: "ada", Do: comms.AddCode, Code: "c", Key: "A"}}, 0, "A", ""},
		"a second time":                   {[]comms.ChangeName{do(comms.UnclaimName, "A")}, 0, "A", ""},
		"by somebody else":                {nil, 0, "B", "is registered to another user"},
		"by nobody":                       {nil, 0, "", "is registered to another user"},
		"while it is blocked":             {[]comms.ChangeName{do(comms.BlockName, "")}, 0, "A", "is blocked"},
		"when another one has it by then": {[]comms.ChangeName{do(comms.UnclaimName, "A"), do(comms.ClaimName, "C")}, 0, "A", "is registered to another user"},
	} {
		t.Run(name, func(t *testing.T) {
			d := New()
			if err := applyChanges(t, d, append([]comms.ChangeName{do(comms.ClaimName, "A")}, c.before...)...); err != nil {
				t.Fatal(err)
			}
			fact, err := d.Change(do(comms.UnclaimName, c.key), time.UnixMilli(5000).Add(c.after))
			if fact.Key != "" {
				d.Apply(comms.Position{Seq: d.LastApplied().Seq + 1, Epoch: 1}, fact, true)
			}
			if c.refused != "" {
				if err == nil || !strings.Contains(err.Error(), c.refused) || !d.Claimed("ada") {
					t.Errorf("got %v", err)
				}
				return
			}
			if err != nil || d.Claimed("ada") || len(d.All()) != 0 {
				t.Fatalf("the name was not released: %v, %+v", err, d.All())
			}
			if err := applyChanges(t, d, do(comms.UseName, "A")); err == nil || !strings.Contains(err.Error(), "was unregistered") {
				t.Errorf("the former owner posts under the name: %v", err)
			}
			if err := applyChanges(t, d, comms.ChangeName{User: "a-da", Do: comms.ClaimName, Key: "B"}); err != nil || !d.Claimed("a-da") || d.InUse("a-da") {
				t.Errorf("registering a lookalike name: %v", err)
			}
			if err := d.CheckLogin("ada", "A"); err == nil {
				t.Error("the former owner can still log in")
			}
		})
	}
}

// Names registered before unregistering was possible count as used.
func TestUsedNamesStayInUse(t *testing.T) {
	d := New()
	d.Apply(comms.Position{Seq: 1, Epoch: 1}, comms.Fact{Key: "bob", Value: "B device:1:laptop"}, true)
	if !d.InUse("bob") || d.InUse("ada") {
		t.Error("want only the name from an older version to be in use")
	}
	if err := applyChanges(t, d, comms.ChangeName{User: "ada", Do: comms.ClaimName, Key: "A"}); err != nil || d.InUse("ada") {
		t.Errorf("a new name: %v", err)
	}
	again := New()
	if !again.Load(d.Save("log"), "log") || again.InUse("ada") || !again.InUse("bob") {
		t.Error("the snapshot lost which names are in use")
	}
	if err := applyChanges(t, d, comms.ChangeName{User: "ada", Do: comms.UseName, Key: "A"}, comms.ChangeName{User: "ada", Do: comms.ClaimName, Key: "A"}); err != nil || !d.InUse("ada") {
		t.Errorf("a used one, claimed again: %v", err)
	}
}
