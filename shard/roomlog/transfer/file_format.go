package transfer

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"positivity-exchange/resources/textfile"
	"positivity-exchange/shard/roomlog"
)

// version is the newest version of the export file format. An export file has the storage format version of its
// source log, and an import sets the destination log to that version, because room settings require VersionFacts and
// truncated rooms require VersionCuts.
const version = roomlog.NewestVersion

// maxLine limits the length of a line. Content is at most 16 KiB, or six times that when escaped.
const maxLine = 1 << 20

// header is the first line of an export file.
type header struct {
	Version    int    `json:"px_export"`
	Log        string `json:"log"`
	Partitions int    `json:"partitions"`
	Rooms      uint64 `json:"rooms"`
	Records    uint64 `json:"records"`
}

// roomLine is the line of an export file that describes a room and precedes its records.
type roomLine struct {
	Room        string `json:"room"`
	Partition   int    `json:"partition"`
	Epoch       uint64 `json:"epoch"`
	Description string `json:"description"`

	// The next three fields are set if the creator is known. Older versions ignore them, so the hash excludes them.
	Creator          string  `json:"creator,omitempty"`
	Created          int64   `json:"created,omitempty"`           // Unix milliseconds
	FirstDescription *string `json:"first_description,omitempty"` // the initial topic, if it differs from the current one

	// The remaining fields are set only for a truncated room.
	First uint64            `json:"first,omitempty"` // sequence of the room's oldest record
	Facts map[string]string `json:"facts,omitempty"` // room settings; the records that set them may be gone
}

// recordLine is one record of a room whose roomLine came before.
type recordLine struct {
	Seq     uint64       `json:"seq"`
	In      string       `json:"in"`
	Epoch   uint64       `json:"epoch"`
	Kind    roomlog.Kind `json:"kind"`
	Own     bool         `json:"own,omitempty"`
	User    string       `json:"user"`
	ID      string       `json:"id"`
	Time    int64        `json:"time"`
	Content string       `json:"content"`
}

// endLine ends a partition, and gives its counts and hash.
type endLine struct {
	End     int    `json:"end"`
	Rooms   uint64 `json:"rooms"`
	Records uint64 `json:"records"`
	Hash    string `json:"sha256"`
}

// totalLine is the last line, and gives the counts and hash of the whole file.
type totalLine struct {
	Total   bool   `json:"total"`
	Rooms   uint64 `json:"rooms"`
	Records uint64 `json:"records"`
	Hash    string `json:"sha256"`

	Incomplete bool `json:"incomplete,omitempty"` // see IncompleteError; older versions ignore it
}

// Summary describes what was exported or imported.
type Summary struct {
	Rooms   uint64
	Records uint64
	Hash    string // SHA-256 of all partitions, in hexadecimal
}

func (s Summary) String() string {
	return fmt.Sprintf("%d rooms, %d records, sha256 %s", s.Rooms, s.Records, s.Hash)
}

// errEndsEarly means that the file ends before its last line.
var errEndsEarly = errors.New("the file is truncated: its export was interrupted")

// lineReader reads the lines of an export.
type lineReader struct {
	r      *bufio.Reader
	n      int   // lines read
	offset int64 // bytes read
}

func newLineReader(r io.Reader) *lineReader { return &lineReader{r: bufio.NewReaderSize(r, maxLine)} }

// next returns the next non-blank line as a pointer to one of the line types. It returns errEndsEarly at the end of
// the file, even if the file ends with a partial line.
func (l *lineReader) next() (any, error) {
	b, err := l.read()
	if err != nil {
		return nil, err
	}
	notText := textfile.Check(b, l.n)
	line, err := parseLine(b)
	if err == nil {
		return line, notText
	}
	if _, more := l.r.Peek(1); errors.Is(more, io.EOF) && b[0] == '{' {
		return nil, errEndsEarly
	}
	return nil, cmp.Or(notText, fmt.Errorf("line %d: %w", l.n, err))
}

// read returns the next non-blank line, including its newline.
func (l *lineReader) read() ([]byte, error) {
	for {
		b, err := l.r.ReadSlice('\n')
		if errors.Is(err, io.EOF) {
			return nil, errEndsEarly
		}
		l.n++
		if errors.Is(err, bufio.ErrBufferFull) {
			return nil, fmt.Errorf("line %d exceeds the limit of %d MB, so the file is damaged or is not a px export; "+
				"the export of another chat requires --from", l.n, maxLine>>20)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", l.n, err)
		}
		l.offset += int64(len(b))
		if len(bytes.TrimSpace(b)) > 0 {
			return b, nil
		}
	}
}

// checkAtEOF returns an error if anything follows the last line of the export.
func (l *lineReader) checkAtEOF() error {
	last := l.n
	if _, err := l.read(); !errors.Is(err, errEndsEarly) {
		return fmt.Errorf("the file continues at line %d, although the export ends at line %d: if it contains several exports, import each into a separate cluster", l.n, last)
	}
	return nil
}

// parseLine returns a pointer to one of the line types.
func parseLine(b []byte) (any, error) {
	var into any
	switch {
	case bytes.HasPrefix(b, []byte(`{"seq":`)):
		into = &recordLine{}
	case bytes.HasPrefix(b, []byte(`{"room":`)):
		into = &roomLine{}
	case bytes.HasPrefix(b, []byte(`{"end":`)):
		into = &endLine{}
	case bytes.HasPrefix(b, []byte(`{"total":`)):
		into = &totalLine{}
	case bytes.HasPrefix(b, []byte(`{"px_export":`)):
		into = &header{}
	default:
		return nil, errors.New("not a valid export line; px reads an export only as px export wrote it, without reformatting")
	}
	return into, json.Unmarshal(b, into)
}

// readHeader reads the first line and checks that this program can use the export.
func (l *lineReader) readHeader(partitions int) (header, error) {
	line, err := l.next()
	if err != nil {
		return header{}, err
	}
	h, ok := line.(*header)
	switch {
	case !ok:
		return header{}, errors.New("not a px export: the first line is not a header")
	case h.Version < 1 || h.Version > version:
		return header{}, fmt.Errorf("the export has version %d, but this px supports versions only up to %d: run a newer px", h.Version, version)
	case h.Partitions != partitions:
		return header{}, fmt.Errorf("the export is from a cluster with %d partitions, but this cluster has %d", h.Partitions, partitions)
	case !validIdentity(h.Log):
		return header{}, fmt.Errorf("the export has an invalid storage ID %q", h.Log)
	}
	return *h, nil
}

// validIdentity reports whether identity is a valid log identity. The check must be strict, because the import uses
// it in a file name.
func validIdentity(identity string) bool {
	for _, c := range identity {
		if (c < 'a' || c > 'z') && (c < '0' || c > '9') {
			return false
		}
	}
	return identity != "" && len(identity) <= 64
}

// record converts a line of the file to a record.
func (l *recordLine) record() *roomlog.Record {
	return &roomlog.Record{Room: l.In, Seq: l.Seq, Epoch: l.Epoch, Kind: l.Kind, Own: l.Own, User: l.User, ID: l.ID, Time: l.Time, Content: l.Content}
}

// creation returns the record that creates the room.
func (l *roomLine) creation() roomlog.Record {
	topic := cmp.Or(l.FirstDescription, &l.Description)
	return roomlog.Record{Room: l.Room, Kind: roomlog.KindCreated, User: l.Creator, Time: l.Created, Content: *topic}
}
