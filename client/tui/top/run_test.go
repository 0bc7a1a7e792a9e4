package top

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/comms"
)

func TestFirstTableChangeNamesRoomsThatTheRouterOmits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, screen := newScene(3), tcell.NewSimulationScreen("")
		cluster.change = func(r *comms.StatusReport) { r.Activity.Shards, r.Activity.Rooms = nil, nil }
		listed := map[string]int{"moves": slices.Index(cluster.table, "s2")}
		changesAt := time.Now().Add(time.Second / 2)
		opts := Options{
			NewScreen: func() (tcell.Screen, error) { return screen, nil },
			Rooms:     func(context.Context) (map[string]int, error) { return listed, nil },
			Fetch: func(context.Context, comms.Focus) (comms.StatusReport, error) {
				if time.Now().After(changesAt) {
					cluster.remove("s2")
					listed = nil
				}
				report := cluster.report()
				report.Table = strings.Join(cluster.shards, ",")
				return report, nil
			},
		}
		go Run(t.Context(), opts)           //nolint:errcheck // it ends with the test
		time.Sleep(2500 * time.Millisecond) // of simulated time, until between two refreshes
		synctest.Wait()
		cells, _, _ := screen.GetContents()
		var text strings.Builder
		for _, cell := range cells {
			text.Write(cell.Bytes)
		}
		if want := "1 room reassigned: #moves"; !strings.Contains(text.String(), want) {
			t.Errorf("the screen lacks %q: %s", want, text.String())
		}
	})
}
