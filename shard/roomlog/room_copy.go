package roomlog

// RoomCopy is what a backup has of a room.
type RoomCopy struct {
	First   uint64            // as in RoomInfo
	Facts   map[string]string // the settings at the time of the backup; only if First is set
	Records map[uint64]Record // by sequence, without stand-ins; the creation record has neither an epoch nor an ID
}
