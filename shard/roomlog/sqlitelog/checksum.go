package sqlitelog

import (
	"database/sql"
	"encoding/binary"
	"strings"

	"github.com/cespare/xxhash/v2"

	"positivity-exchange/shard/roomlog"
)

// The bits of the kind column. Releases up to 0.12.0 read only the lowest nine, and write zeros in the others, so a
// checksum of zero is not verified. There are two checksums, because erasing a closed room replaces kinds and contents
// without reading the records.
const (
	kindBits         int64 = 1<<8 - 1
	authenticatedBit int64 = 1 << 8       // Record.Own
	headerSumBits    int64 = 1<<32 - 1<<9 // the checksum of everything except the kind and the content
	contentSumBits   int64 = -1 << 32     // the checksum of the kind and the content

	headerBits = authenticatedBit | headerSumBits
)

// encodeKind returns the kind column of a record that is stored under an epoch.
func encodeKind(r *roomlog.Record, epoch uint64) int64 {
	column := int64(r.Kind) | (int64(xxhash.Sum64String(r.Content))+int64(r.Kind)<<32)&contentSumBits
	if r.Own {
		column |= authenticatedBit
	}
	header := make([]byte, 0, 256)
	for _, number := range [...]uint64{r.Seq, epoch, uint64(r.Time), uint64(column & authenticatedBit)} {
		header = binary.LittleEndian.AppendUint64(header, number)
	}
	for _, text := range [...]string{r.Room, r.User, r.ID} {
		header = append(append(header, text...), 0)
	}
	return column | int64(xxhash.Sum64(header))&headerSumBits
}

// decodeKind returns a record's kind, and whether its author was authenticated.
func decodeKind(column int64) (kind roomlog.Kind, authenticated bool) {
	return roomlog.Kind(column & kindBits), column&authenticatedBit != 0
}

// isIntact reports whether a record matches the checksums in its kind column.
func isIntact(r *roomlog.Record, column int64) bool {
	if r.Epoch == 0 || r.Kind == roomlog.KindCreated && r.Seq != 0 { // Zeros must not pass for a row without checksums.
		return false
	}
	if r.Seq == 0 && r.Kind == roomlog.KindCreated && r.Content == "" {
		column &^= contentSumBits // 0.12.0 keeps the checksum when it erases the first topic of a closed room.
	}
	want := encodeKind(r, r.Epoch)
	matches := func(bits int64) bool { return column&bits == 0 || column&bits == want&bits }
	return matches(headerSumBits) && matches(contentSumBits)
}

// row is a row of the table of records, which may be damaged.
type row struct {
	key, epoch, kind int64
	user, id         string
	time             int64
	content          string
}

func scanRow(rows *sql.Rows) (r row, err error) {
	err = rows.Scan(&r.key, &r.epoch, &r.kind, &r.user, &r.id, &r.time, &r.content)
	return r, markUnscannable(err)
}

func (r row) roomID() int64 { return r.key >> roomShift }
func (r row) seq() uint64   { return uint64(r.key & maxSeq) }

// record decodes the row, and reports whether it is intact.
func (r row) record(room string) (_ roomlog.Record, ok bool) {
	record := roomlog.Record{Room: room, Seq: r.seq(), Epoch: uint64(r.epoch), User: r.user, ID: r.id, Time: r.time, Content: r.content}
	record.Kind, record.Own = decodeKind(r.kind)
	return record, isIntact(&record, r.kind) && !strings.Contains(r.content, zeroedText)
}

// header returns roomlog.Record.Remains for a damaged row.
func (r row) header(room string) roomlog.Record {
	record, _ := r.record(room)
	record.Kind, record.Content = roomlog.KindMessage, ""
	if r.kind&headerSumBits == 0 || !isIntact(&record, r.kind&^contentSumBits) {
		return roomlog.Record{}
	}
	return record
}
