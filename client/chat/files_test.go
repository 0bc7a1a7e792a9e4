package chat

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"positivity-exchange/comms"
)

func TestMessageWithFilesAlertsOnce(t *testing.T) {
	file := comms.File{Name: "a.png", Size: 1, SHA256: strings.Repeat("0", 64)}
	records := []comms.Fields{file.Fields(), file.Fields().WithFiles([]uint64{101}), comms.Fields("").WithFiles([]uint64{101, 102})}
	for last := range records {
		synctest.Test(t, func(t *testing.T) {
			a := newFrontEnd(t, chatState().Focus(false))
			for i, fields := range records[:last+1] {
				m := testMessage("go", "bob", "text", uint64(101+i))
				m.Fields = fields
				a.Apply(m)
			}
			isOver := false
			a.effects.After(2*fileAlertDelay, func() { isOver = true })
			for !isOver {
				(<-a.effects.Results)()
			}
			var got []uint64
			for _, e := range a.TakeEvents() {
				if alert, ok := e.(Alert); ok {
					got = append(got, alert.Seq)
				}
			}
			if want := []uint64{uint64(101 + last)}; !slices.Equal(got, want) {
				t.Errorf("alerts for %v, want %v", got, want)
			}
		})
	}
}
