package transfer

import (
	"fmt"
	"io"
	"slices"

	"positivity-exchange/shard/roomlog"
)

// ReadRoomCopies returns the rooms that an export has in the wanted partitions, by partition and name. It verifies their
// hashes.
func ReadRoomCopies(r io.Reader, partitions int, wanted []int) (map[int]map[string]roomlog.RoomCopy, error) {
	in := newImportReader(r)
	if _, err := in.readHeader(partitions); err != nil {
		return nil, err
	}
	copies := map[int]map[string]roomlog.RoomCopy{}
	rooms, sum := map[string]roomlog.RoomCopy{}, newPartitionSum()
	for {
		line, err := in.next()
		switch line := line.(type) {
		case *roomLine:
			if slices.Contains(wanted, line.Partition) {
				sum.addRoom(*line)
				records := map[uint64]roomlog.Record{0: line.creation()}
				rooms[line.Room] = roomlog.RoomCopy{First: line.First, Facts: line.Facts, Records: records}
			}
		case *recordLine:
			if room, isWanted := rooms[line.In]; isWanted {
				sum.addRecord(line.record())
				if !line.record().IsStandIn() {
					room.Records[line.Seq] = *line.record()
				}
			}
		case *endLine:
			if slices.Contains(wanted, line.End) && sum.endLine(line.End) != *line {
				return nil, fmt.Errorf("the export's data for partition %d is damaged", line.End)
			}
			copies[line.End], rooms, sum = rooms, map[string]roomlog.RoomCopy{}, newPartitionSum()
		case *totalLine:
			return copies, err
		}
		if err != nil {
			return nil, err
		}
	}
}
