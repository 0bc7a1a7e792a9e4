package chat

import (
	"context"
	"fmt"
	"time"

	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/resources/ctxtime"
)

// Operators see what uses the storage in the browser, the terminal client and px space. This file gives all the same rows.

// spaceWait is how long /admin space waits for the router's count.
const spaceWait = 3 * time.Second

// SpaceRow is a line of a comms.SpaceReport.
type SpaceRow struct {
	Label string
	comms.RoomSpace
}

// Detail describes the row's counts.
func (r SpaceRow) Detail() string {
	return fmt.Sprintf("files: %d (%s) · messages: %d (%s)",
		r.Files, comms.FormatSize(r.FileBytes), r.Messages, comms.FormatSize(r.MessageBytes))
}

// SpaceRows returns the sums of a report, and then its rooms.
func SpaceRows(report comms.SpaceReport) []SpaceRow {
	rows := []SpaceRow{{Label: "Total"}, {"All private rooms", report.Private}}
	for _, room := range report.Rooms {
		rows = append(rows, SpaceRow{"#" + textio.OneLine(room.Room), room})
	}
	if report.Other.Messages > 0 {
		rows = append(rows, SpaceRow{"Other public rooms", report.Other})
	}
	for _, row := range rows[1:] {
		rows[0].Add(row.RoomSpace)
	}
	return rows
}

func (a Admin) space(ctx context.Context, argument, _ string) (AdminResult, error) {
	if argument != "" {
		return AdminResult{}, errAdminUsage
	}
	for began := time.Now(); time.Since(began) < spaceWait; {
		report, err := a.Session.Space(ctx)
		if err != nil || report.Time != 0 {
			return AdminResult{Space: SpaceRows(report)}, err
		}
		if err := ctxtime.Sleep(ctx, 100*time.Millisecond); err != nil {
			return AdminResult{}, err
		}
	}
	return AdminResult{Notice: "The server is still counting. Try again in a moment."}, nil
}
