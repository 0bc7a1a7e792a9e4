package jetstreamlog

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"unicode/utf8"

	"github.com/nats-io/nats.go"

	"positivity-exchange/shard/roomlog"
)

// The records of one append for one room are stored in one NATS message, called a pack. An append to a single busy
// room is then a plain publish. An atomic batch would cost JetStream much more, because it syncs a staging area.

// Limits for one pack, the NATS message that holds a batch of records. JSON escaping may double its size, and NATS
// accepts at most 1 MiB.
const (
	packRecords = 256
	packBytes   = 256 << 10
)

// recordBody is one record as a JSON line in a NATS message. The room is in the subject, and the sequence and epoch
// are in the headers.
type recordBody struct {
	Kind    roomlog.Kind `json:"kind"`
	Own     bool         `json:"own,omitempty"`
	User    string       `json:"user"`
	ID      string       `json:"id"`
	Time    int64        `json:"time"`
	Content string       `json:"content"`
}

// packByRoom groups records into packs: batches of one room's records, in order, that each become one NATS message. A
// creation record gets a separate pack, so that it is not lost when a neighbouring record is erased.
func packByRoom(records []roomlog.Record) (all [][]*roomlog.Record) {
	open := map[string]int{} // by room: index in the result of the batch being filled
	size := map[string]int{}
	for i := range records {
		r := &records[i]
		n := len(r.Content) + len(r.User) + len(r.ID)
		at, there := open[r.Room]
		if !there || len(all[at]) == packRecords || all[at][0].Kind == roomlog.KindCreated || size[r.Room]+n > packBytes {
			at = len(all)
			all, open[r.Room], size[r.Room] = append(all, nil), at, 0
		}
		all[at] = append(all[at], r)
		size[r.Room] += n
	}
	return all
}

// encodeRecords encodes consecutive records of one room as one message.
func encodeRecords(p *partitionState, epoch uint64, records []*roomlog.Record) (*nats.Msg, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	for _, r := range records {
		if !utf8.ValidString(r.User) || !utf8.ValidString(r.ID) || !utf8.ValidString(r.Content) {
			return nil, fmt.Errorf("%w: a record of %s is not UTF-8", roomlog.ErrRefused, r.Room)
		}
		if err := e.Encode(recordBody{r.Kind, r.Own, r.User, r.ID, r.Time, r.Content}); err != nil {
			return nil, err
		}
	}
	first, last := records[0], records[len(records)-1]
	m := nats.NewMsg(roomSubject(p, first.Room))
	m.Data = bytes.TrimSuffix(b.Bytes(), []byte("\n"))
	m.Header.Set(headerFirst, strconv.FormatUint(first.Seq, 10))
	m.Header.Set(headerLast, strconv.FormatUint(last.Seq, 10))
	m.Header.Set(headerEpoch, strconv.FormatUint(epoch, 10))
	return m, nil
}

// recordRange is the range of records in one NATS message, as given by its headers.
type recordRange struct {
	first, last uint64 // sequences in the room
	epoch       uint64
}

// decodeRecordRange parses a NATS message's headers for the range of records that it holds.
func decodeRecordRange(m message) (s recordRange, err error) {
	parse := func(header string) uint64 {
		n, parseErr := strconv.ParseUint(m.header.Get(header), 10, 64)
		if parseErr != nil {
			err = damagedError(m, parseErr)
		}
		return n
	}
	s = recordRange{first: parse(headerFirst), last: parse(headerLast), epoch: parse(headerEpoch)}
	return s, err
}

// damagedError returns the error for a message that cannot be decoded.
func damagedError(m message, err error) error {
	return fmt.Errorf("%w: %w: %s at %d is damaged: %w", roomlog.ErrRefused, roomlog.ErrDamaged, m.subject, m.streamSeq, err)
}

// decodeRecords returns the records in a NATS message. There is at least one.
func decodeRecords(room string, m message) ([]roomlog.Record, error) {
	s, err := decodeRecordRange(m)
	if err != nil {
		return nil, err
	}
	var records []roomlog.Record
	for line := range bytes.SplitSeq(m.data, []byte("\n")) {
		r, err := decodeRecord(room, roomlog.Position{Seq: s.first + uint64(len(records)), Epoch: s.epoch}, line)
		if err != nil {
			return nil, damagedError(m, err)
		}
		records = append(records, r)
	}
	if newest := records[len(records)-1].Seq; newest != s.last {
		return nil, damagedError(m, fmt.Errorf("it ends at %d, not %d", newest, s.last))
	}
	return records, nil
}

// decodeRecord decodes one line of a NATS message.
func decodeRecord(room string, at roomlog.Position, line []byte) (roomlog.Record, error) {
	var b recordBody
	err := json.Unmarshal(line, &b)
	return roomlog.Record{
		Room: room, Seq: at.Seq, Epoch: at.Epoch, Kind: b.Kind, Own: b.Own, User: b.User, ID: b.ID, Time: b.Time, Content: b.Content,
	}, err
}

// decodePosition returns the position of a message's last record.
func decodePosition(m message) (roomlog.Position, error) {
	s, err := decodeRecordRange(m)
	return roomlog.Position{Seq: s.last, Epoch: s.epoch}, err
}
