package directory

import (
	"fmt"
	"log/slog"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

// BenchmarkGreeting measures building the greeting from many rooms. It matters because all clients of a crashed
// router reconnect at once.
func BenchmarkGreeting(b *testing.B) {
	for _, rooms := range []int{1000, 10_000, 100_000} {
		d := directoryWithRooms(rooms)
		b.Run(fmt.Sprint(rooms), func(b *testing.B) {
			for b.Loop() {
				d.Greeting()
			}
		})
	}
}

// BenchmarkReport measures recording a partition's report, which happens for every new room.
func BenchmarkReport(b *testing.B) {
	for _, rooms := range []int{1000, 10_000, 100_000} {
		d := directoryWithRooms(rooms)
		report := comms.RoomReport{Partition: 7, Rooms: d.reported[7], First: true}
		b.Run(fmt.Sprint(rooms), func(b *testing.B) {
			for b.Loop() {
				d.Record(report)
			}
		})
	}
}

// directoryWithRooms returns a directory with the given number of rooms.
func directoryWithRooms(rooms int) *Directory {
	d := New(nil, slog.New(slog.DiscardHandler))
	lists := map[int][]comms.Room{}
	for i := range rooms {
		name := fmt.Sprintf("room-%06d", i)
		p := membership.Partition(name)
		lists[p] = append(lists[p], comms.Room{Name: name})
	}
	for p, list := range lists {
		d.Record(comms.RoomReport{Partition: p, Rooms: list, First: true})
	}
	return d
}
