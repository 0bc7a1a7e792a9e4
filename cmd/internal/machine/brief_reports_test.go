package machine

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"
)

// reporter is a machine that exchanges reports.
type reporter struct {
	report   Report
	abridger *Abridger
}

func newReporter(name string) *reporter {
	roster := Roster{ID: "cluster", Members: []Member{{Name: "a"}, {Name: "b"}}}
	return &reporter{report: Report{Name: name, Roster: roster, Pin: "pin"}, abridger: &Abridger{}}
}

// send returns the report as its receiver decodes it.
func (r *reporter) send(t *testing.T, to *reporter) (received Report) {
	encoded, err := json.Marshal(r.abridger.Shorten(r.report, to.report.Name))
	if err := errors.Join(err, json.Unmarshal(encoded, &received)); err != nil {
		t.Fatal(err)
	}
	return received
}

// receive fails the test if it accepts anything other than the sender's current report.
func (r *reporter) receive(t *testing.T, got Report, from *reporter) (err error) {
	if got, err = r.abridger.Complete(got); err != nil {
		return err
	}
	got.Digest, got.Holds, got.IsBrief = 0, 0, false
	if !reflect.DeepEqual(got, from.report) {
		t.Fatalf("%s accepted %+v, want %+v", r.report.Name, got, from.report)
	}
	return nil
}

// loss is the part of an exchange that the network loses.
type loss int

const (
	losesNothing loss = iota
	losesRequest
	losesReply
)

var errLost = errors.New("lost")

// call makes one call as package agent does, and reports whether both reports were brief.
func (r *reporter) call(t *testing.T, peer *reporter, lost loss) (wereBrief bool, err error) {
	request := r.send(t, peer)
	if lost == losesRequest {
		return false, errLost
	}
	if err := peer.receive(t, request, r); err != nil {
		return false, err
	}
	reply := peer.send(t, r)
	if lost == losesReply {
		return false, errLost
	}
	return request.IsBrief && reply.IsBrief, r.receive(t, reply, peer)
}

// change applies a random event to a machine.
func (r *reporter) change(random *rand.Rand) {
	value := fmt.Sprint(random.IntN(3)) // Earlier values return.
	switch random.IntN(16) {
	case 0:
		r.report.Roster = r.report.Roster.With(Member{Name: value})
	case 1:
		r.report.Pin = value
	case 2:
		r.report.Routes = []string{value}
	case 3:
		r.report.Nodes = []string{value}
	case 4:
		r.report.Settings = Settings{"retention": value}
	case 5:
		r.report.Generations = Generations{value: {}}
	case 6: // a restart
		r.abridger = &Abridger{}
	default:
		r.report.Time++
	}
}

func TestBriefReportsNeverLeaveAMachineOutdated(t *testing.T) {
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		machines := []*reporter{newReporter("a"), newReporter("b")}
		for step := range 200 {
			machines[random.IntN(2)].change(random)
			i, lost := random.IntN(2), loss(max(random.IntN(6)-3, 0))
			caller, peer := machines[i], machines[1-i]
			_, err := caller.call(t, peer, lost)
			if err != nil {
				caller.abridger.SendFull(peer.report.Name)
				_, err = caller.call(t, peer, lost)
			}
			if err != nil && lost == losesNothing {
				t.Fatalf("seed %d, step %d: the exchange failed twice: %v", seed, step, err)
			}
		}
	}
}

func TestUnchangedReportsBecomeBrief(t *testing.T) {
	a, b := newReporter("a"), newReporter("b")
	for i, want := range []bool{false, true, true} {
		a.report.Time++
		if got, err := a.call(t, b, losesNothing); err != nil || got != want {
			t.Errorf("exchange %d: both brief: got %t, %v; want %t", i+1, got, err, want)
		}
	}
}
