package ownership

import (
	"testing"

	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

func TestDecideNeverTakesFromLiveOwner(t *testing.T) {
	me := membership.Member{Name: "me", Boot: "b-me", Client: "me:1", State: membership.StateActive}
	draining := me
	draining.State = membership.StateDraining
	other := membership.Member{Name: "other", Boot: "b-other", Client: "other:1", State: membership.StateActive}
	third := membership.Member{Name: "third", Boot: "b-third", Client: "third:2", State: membership.StateActive} // restarted since the release
	held := roomlog.Owner{Epoch: 4, Name: "holder", Boot: "b-holder", Addr: "holder:1"}
	assignedHere := roomlog.Owner{Epoch: 4, Name: "me", Boot: "b-me", Addr: "me:1"}
	released := roomlog.Owner{Epoch: 4, Name: "holder", Boot: "b-holder", Released: true}
	to := func(o roomlog.Owner, name, addr string) roomlog.Owner { o.NextName, o.NextAddr = name, addr; return o }
	promised := to(released, "third", "third:1")
	for name, c := range map[string]struct {
		v     decisionInputs
		want  verdict
		where string
	}{
		"unused, given to us":                 {decisionInputs{self: me, tableOwner: me}, acquire, ""},
		"unused, given to another":            {decisionInputs{self: me, tableOwner: other}, redirect, "other:1"},
		"unused, given to nobody":             {decisionInputs{self: me}, wait, ""},
		"released, given to us":               {decisionInputs{self: me, tableOwner: me, record: released}, acquire, ""},
		"released to us, table says another":  {decisionInputs{self: me, tableOwner: other, record: to(released, "me", "me:1")}, acquire, ""},
		"released to us, who drain":           {decisionInputs{self: draining, tableOwner: other, record: to(released, "me", "me:1")}, redirect, "other:1"},
		"promised away, given to another":     {decisionInputs{self: me, tableOwner: other, record: promised, promisedTo: third}, redirect, "third:2"},
		"promised away, given to us":          {decisionInputs{self: me, tableOwner: me, record: promised, promisedTo: third}, acquire, ""},
		"released to a dead shard":            {decisionInputs{self: me, tableOwner: me, record: to(released, "third", "third:1")}, acquire, ""},
		"held by a living shard":              {decisionInputs{self: me, tableOwner: me, record: held}, ask, "holder:1"},
		"held by a living shard, not ours":    {decisionInputs{self: me, tableOwner: other, record: held}, redirect, "holder:1"},
		"held by a shard that stands still":   {decisionInputs{self: me, tableOwner: me, record: held, stalled: true}, wait, ""},
		"the same, not ours":                  {decisionInputs{self: me, tableOwner: other, record: held, stalled: true}, wait, ""},
		"held by a gone shard":                {decisionInputs{self: me, tableOwner: me, record: held, gone: true}, acquire, ""},
		"held by a gone shard, not ours":      {decisionInputs{self: me, tableOwner: other, record: held, gone: true}, redirect, "other:1"},
		"ours, the acquire's answer was lost": {decisionInputs{self: me, tableOwner: other, record: assignedHere}, acquire, ""},
		"ours and not served, while we drain": {decisionInputs{self: draining, tableOwner: other, record: assignedHere}, releaseUnserved, "other:1"},
	} {
		got, where := decide(c.v)
		if got != c.want || where.Addr != c.where {
			t.Errorf("%s: got %v %q, want %v %q", name, got, where.Addr, c.want, c.where)
		}
	}
}
