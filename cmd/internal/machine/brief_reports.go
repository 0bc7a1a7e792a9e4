package machine

import (
	"encoding/json"
	"errors"
	"hash/fnv"
	"reflect"
	"sync"
)

// Every store exchanges reports with every other once a second. Most of a report, its bulk, grows with the cluster and
// rarely changes, so decoding it would make an idle machine's cost grow with the square of the cluster's size. A report is
// therefore brief, without its bulk, if the receiver has said that it holds the bulk with that digest. The receiver checks
// the digest, so neither a lost report nor a restart can leave it with an outdated bulk.

// ErrBulkUnknown means that a brief report cannot be completed. Its sender must send a full one.
var ErrBulkUnknown = errors.New("the report omits parts that this machine lacks")

// withBulkOf returns the report with the bulk of another.
func (r Report) withBulkOf(other Report) Report {
	r.Roster, r.Generations, r.Settings = other.Roster, other.Generations, other.Settings
	r.Pin, r.Routes, r.Nodes = other.Pin, other.Routes, other.Nodes
	return r
}

// Abridger shortens one machine's reports, and completes those that it receives. The zero value is ready for use, and it is
// safe for concurrent use.
type Abridger struct {
	mu     sync.Mutex
	bulk   Report // of this machine's last report
	digest uint64 // of bulk
	peers  map[string]abridgerPeer
}

// abridgerPeer is what an Abridger knows of another machine.
type abridgerPeer struct {
	full  Report // its newest full report
	holds uint64 // its newest Report.Holds
}

// Shorten prepares this machine's report for the named machine.
func (a *Abridger) Shorten(r Report, to string) Report {
	a.mu.Lock()
	defer a.mu.Unlock()
	if bulk := (Report{}).withBulkOf(r); a.digest == 0 || !reflect.DeepEqual(bulk, a.bulk) {
		sum := fnv.New64a()
		json.NewEncoder(sum).Encode(bulk) //nolint:errcheck // a report can always be encoded
		a.bulk = bulk
		a.digest = max(sum.Sum64(), 1) // 0 means that there is no digest.
	}
	r.Digest = a.digest
	r.Holds = a.peers[to].full.Digest
	if a.peers[to].holds == r.Digest {
		r = r.withBulkOf(Report{Roster: Roster{ID: r.Roster.ID}})
		r.IsBrief = true
	}
	return r
}

// Complete returns a received report with its bulk, or ErrBulkUnknown.
func (a *Abridger) Complete(r Report) (Report, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	peer := a.peers[r.Name]
	peer.holds = r.Holds
	if !r.IsBrief {
		peer.full = r
	}
	a.setPeer(r.Name, peer)
	if peer.full.Digest != r.Digest {
		return Report{}, ErrBulkUnknown
	}
	return r.withBulkOf(peer.full), nil
}

// SendFull makes the next report for the named machine a full one.
func (a *Abridger) SendFull(to string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.setPeer(to, abridgerPeer{full: a.peers[to].full})
}

func (a *Abridger) setPeer(name string, peer abridgerPeer) {
	if a.peers == nil {
		a.peers = map[string]abridgerPeer{}
	}
	a.peers[name] = peer
}
