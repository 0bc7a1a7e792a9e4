package roomlog

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestDamageIsAFaultUntilTheReadSucceeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var d Damage
		var result error = &GapError{Room: "ada+bob", From: 3, To: 5}
		repeat := func(context.Context) error { return result }
		d.Observe(1, ErrRefused, repeat)
		d.Observe(2, result, repeat)
		const want = "partition 2 has unreadable records: stored data is damaged: room (private room) lacks records 3 to 5"
		for _, result = range []error{result, ErrNoAnswer} {
			time.Sleep(damageRecheckInterval)
			if faults := d.Faults(t.Context(), ""); len(faults) != 1 || !strings.HasPrefix(faults[0].What, want) {
				t.Errorf("after %v, faults = %+v, want %q", result, faults, want)
			}
		}
		result = nil
		time.Sleep(damageRecheckInterval)
		if faults := d.Faults(t.Context(), ""); len(faults) != 0 {
			t.Errorf("after a successful read, faults = %+v", faults)
		}
	})
}
