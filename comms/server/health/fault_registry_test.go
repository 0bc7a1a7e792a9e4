package health

import (
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
)

func TestFaultsKeepStartTimeUntilCleared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b Registry
		began := time.Now().UnixMilli()
		disk, files := comms.Fault{What: "the disk is full", Remedy: "make room"}, comms.Fault{What: "read-only"}
		b.Set("store", disk)
		b.Set("reach", files)
		time.Sleep(time.Minute)
		b.Set("store", files, disk)
		found := b.Faults()
		if len(found) != 3 || found[0].Since != began || found[1].Since != began+60_000 || found[2].Since != began {
			t.Errorf("%+v", found)
		}
		if line := found[2].String(); line != "the disk is full (since 2000-01-01 00:00:00 UTC): make room" {
			t.Error(line)
		}
		b.Set("reach")
		b.Set("store")
		if found := b.Faults(); len(found) > 0 {
			t.Errorf("after clearing all faults: %+v", found)
		}
		b.Set("store", make([]comms.Fault, 1000)...)
		if n := len(b.Faults()); n > maxFaults {
			t.Errorf("%d faults of one probe", n)
		}
	})
}

// Certificate files change without notification.
func TestTLSFaultsAreQueriedEachTime(t *testing.T) {
	ends, found := time.Now().Add(time.Hour), []comms.Fault(nil)
	b := Registry{Version: "v1", CertificateExpiry: func() time.Time { return ends }, TLS: func() []comms.Fault { return found }}
	var m comms.MemberStatus
	if b.Describe(&m); m.Version != "v1" || m.CertificateEnds != ends.UnixMilli() || len(b.Faults()) > 0 {
		t.Errorf("%+v, %+v", m, b.Faults())
	}
	found = []comms.Fault{{What: "it has expired"}}
	if faults := b.Faults(); len(faults) != 1 || faults[0].What != "it has expired" {
		t.Errorf("%+v", faults)
	}
}
