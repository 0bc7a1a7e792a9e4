package client_test

import (
	"slices"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func TestSaidByLooksPastMisdatedMessages(t *testing.T) {
	now := time.Now()
	var records []comms.Record
	for i, at := range []time.Time{now.AddDate(1, 0, 0), now.Add(-time.Hour), now, time.UnixMilli(9), now} {
		records = append(records, comms.Record{Kind: comms.KindMessage, Seq: uint64(i + 1), User: "eve", Time: at.UnixMilli()})
	}
	got, err := client.SaidBy("go", "eve", now.Add(-time.Minute), func(comms.History) (comms.HistoryPage, error) {
		return comms.HistoryPage{Records: records}, nil
	})
	if want := []uint64{5, 4, 3}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}
