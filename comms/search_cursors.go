package comms

import (
	"strconv"
	"strings"
)

// maxSearchCursors limits the size of a SearchCursors, in bytes.
const maxSearchCursors = MaxCommandFrame / 2

// SearchCursors lists rooms, each with the value of SearchRoom.Before for it, as in "general:0 sales:1200".
type SearchCursors string

// SearchCursor is one entry of a SearchCursors.
type SearchCursor struct {
	Room   string
	Before uint64
}

// JoinSearchCursors returns the list of as many leading cursors as fit into a command.
func JoinSearchCursors(cursors []SearchCursor) SearchCursors {
	var list []byte
	for _, c := range cursors {
		longer := strconv.AppendUint(append(list, " "+c.Room+":"...), c.Before, 10)
		if len(longer) > maxSearchCursors {
			break
		}
		list = longer
	}
	return SearchCursors(strings.TrimPrefix(string(list), " "))
}

// Split returns the entries of the list, or a *Error if it is invalid.
func (list SearchCursors) Split() (cursors []SearchCursor, err error) {
	if len(list) > maxSearchCursors {
		return nil, errorf(CodeTooLong, "the list of rooms to search has %d bytes; the limit is %d", len(list), maxSearchCursors)
	}
	for entry := range strings.FieldsSeq(string(list)) {
		room, number, _ := strings.Cut(entry, ":")
		before, err := strconv.ParseUint(number, 10, 64)
		if err != nil {
			return nil, errorf(CodeBadField, "%q is not a room and a sequence number, such as general:0", truncateForError(entry))
		}
		if err := CheckRoomName(room); err != nil {
			return nil, err
		}
		cursors = append(cursors, SearchCursor{room, before})
	}
	return cursors, nil
}
