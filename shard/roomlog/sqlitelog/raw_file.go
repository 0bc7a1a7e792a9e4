package sqlitelog

import (
	"bytes"
	"encoding/binary"
	"strings"
)

// SQLite gives up on everything below a damaged page, so a repair reads the file's pages itself. It need not follow any
// tree, because each table's rows have their own column types. See https://sqlite.org/fileformat.html.

// The first byte of a page in a tree.
const (
	indexInterior = 2
	tableInterior = 5
	indexLeaf     = 10
	tableLeaf     = 13
)

// The column types of rows: n is NULL, which also stands for the primary key, i an integer, and t a text.
const (
	recordColumns   = "niittit"
	roomColumns     = "ntt"
	roomNameColumns = "ti" // the index of the rooms' names
	factColumns     = "itt"
	unerasedColumns = "n"
)

const (
	sectorSize = 512
	maxPayload = 1 << 20 // no row is larger
)

// rawFile has the rows of a partition's file, none of which is verified.
type rawFile struct {
	data []byte

	rows      []row
	carved    []row            // found without a pointer in damaged pages; some may be outdated copies
	lostAfter map[int64]uint64 // by key: how many unreadable rows follow in its page
	endsRoom  map[int64]bool   // set of the keys that another room's row directly follows
	hasHoles  bool             // some page may have had rows that are in neither rows nor carved

	names  map[int64][]string
	topics map[int64]string
	facts  map[int64]map[string]string
}

// readRawFile accepts any data.
func readRawFile(data []byte) *rawFile {
	f := &rawFile{
		data: data, lostAfter: map[int64]uint64{}, endsRoom: map[int64]bool{},
		names: map[int64][]string{}, topics: map[int64]string{}, facts: map[int64]map[string]string{},
	}
	isFree := f.freePages()
	f.hasHoles = f.page(1) == nil || f.page(max(binary.BigEndian.Uint32(data[28:]), 1)) == nil // The file may be cut short.
	for number := uint32(3); f.page(number) != nil; number++ {                                 // The first pages have only the schema and the owner record.
		if page := f.page(number); !isFree[number] && !f.readPage(page) {
			f.hasHoles = true
			f.carve(page)
		}
	}
	return f
}

// page returns a page, or nil if there is none with this number.
func (f *rawFile) page(number uint32) []byte {
	if number == 0 || int64(number)*pageSize > int64(len(f.data)) {
		return nil
	}
	return f.data[int64(number-1)*pageSize:][:pageSize]
}

// freePages returns the unused pages, in which the first releases have left deleted rows.
func (f *rawFile) freePages() map[uint32]bool {
	isFree := map[uint32]bool{}
	if f.page(1) == nil {
		return isFree
	}
	for number := binary.BigEndian.Uint32(f.data[32:]); !isFree[number]; {
		trunk := f.page(number)
		if trunk == nil || trunk[0] != 0 {
			break
		}
		isFree[number] = true
		for i := range min(binary.BigEndian.Uint32(trunk[4:]), pageSize/4-2) {
			isFree[binary.BigEndian.Uint32(trunk[8+4*i:])] = true
		}
		number = binary.BigEndian.Uint32(trunk)
	}
	return isFree
}

// readPage adds a page's rows. It returns false if the page may have records that its pointers do not lead to.
func (f *rawFile) readPage(page []byte) (isWhole bool) {
	pointers, childSize := page[8:], 0
	switch page[0] {
	case 0: // The rest of a long row, unless the header is zeroed.
		return !isZero(page[:sectorSize])
	case tableInterior:
		return f.page(binary.BigEndian.Uint32(page[8:])) != nil
	case indexInterior:
		pointers, childSize = page[12:], 4
	case indexLeaf, tableLeaf:
	default:
		return false
	}
	isWhole = true
	previousKey, lowest := int64(0), pageSize
	for i := range min(int(binary.BigEndian.Uint16(page[3:])), len(pointers)/2) {
		offset := int(binary.BigEndian.Uint16(pointers[2*i:]))
		lowest = min(lowest, offset)
		switch c := f.cell(page[min(offset+childSize, pageSize):], page[0] == tableLeaf); c.types {
		case recordColumns:
			if c.key&maxSeq == 0 && f.lostAfter[previousKey] == 0 {
				f.endsRoom[previousKey] = true
			}
			f.rows, previousKey = append(f.rows, c.row()), c.key
		case unerasedColumns: // The new file has no deleted text.
		case roomColumns:
			f.names[c.key], f.topics[c.key] = append(f.names[c.key], c.texts[1]), c.texts[2]
		case roomNameColumns:
			f.names[c.numbers[1]] = append(f.names[c.numbers[1]], c.texts[0])
		case factColumns:
			if f.facts[c.numbers[0]] == nil {
				f.facts[c.numbers[0]] = map[string]string{}
			}
			f.facts[c.numbers[0]][c.texts[1]] = c.texts[2]
		default:
			f.lostAfter[previousKey]++
			isWhole = false
		}
	}
	return isWhole && lowest == int(binary.BigEndian.Uint16(page[5:]))
}

// carve tries to read a record at each offset of a page.
func (f *rawFile) carve(page []byte) {
	for offset := range page {
		if c := f.cell(page[offset:], true); c.types == recordColumns {
			f.carved = append(f.carved, c.row())
		}
	}
}

func isZero(b []byte) bool { return len(bytes.TrimLeft(b, "\x00")) == 0 }

// cell is a row of any table. Its columns are in numbers or texts, depending on their types.
type cell struct {
	key     int64
	types   string // empty if the row is unreadable
	numbers [len(recordColumns)]int64
	texts   [len(recordColumns)]string
}

func (c *cell) row() row {
	return row{c.key, c.numbers[1], c.numbers[2], c.texts[3], c.texts[4], c.numbers[5], c.texts[6]}
}

// cell decodes the row at the start of b.
func (f *rawFile) cell(b []byte, hasKey bool) (c cell) {
	size, b := cutVarint(b)
	maxLocal := int64((pageSize-12)*64/255 - 23)
	if hasKey {
		c.key, b = cutVarint(b)
		maxLocal = pageSize - 35
	}
	if size <= 0 || size > maxPayload || len(b) == 0 || b[0] < 2 || b[0] > 3*byte(len(c.texts)) || int64(b[0]) > size {
		return cell{}
	}
	payload := f.payload(b, size, maxLocal)
	header, body := payload[1:b[0]], payload[b[0]:]
	var types strings.Builder
	for column := 0; len(header) > 0; column++ {
		var serial int64
		serial, header = cutVarint(header)
		width := serialWidth(serial)
		if column == len(c.texts) || width < 0 || width > int64(len(body)) {
			return cell{}
		}
		switch value := body[:width]; {
		case serial == 0:
			types.WriteByte('n')
		case serial >= 12:
			types.WriteByte('t')
			c.texts[column] = string(value)
		default:
			types.WriteByte('i')
			c.numbers[column] = decodeInteger(serial, value)
		}
		body = body[width:]
	}
	c.types = types.String()
	return c
}

// payload returns the bytes of a row, which may continue in other pages. Unreachable bytes are zeros.
func (f *rawFile) payload(b []byte, size, maxLocal int64) []byte {
	const minLocal = (pageSize-12)*32/255 - 23
	local := size
	if size > maxLocal {
		local = minLocal + (size-minLocal)%(pageSize-4)
	}
	if local > maxLocal {
		local = minLocal
	}
	payload := make([]byte, size)
	filled := copy(payload[:local], b)
	for next := b[filled:]; len(next) >= 4 && filled < len(payload); {
		if next = f.page(binary.BigEndian.Uint32(next)); next != nil {
			filled += copy(payload[filled:], next[4:])
		}
	}
	return payload
}

// serialWidth returns the size of a value of an SQLite serial type, or -1 for a type that px does not store.
func serialWidth(serial int64) int64 {
	switch {
	case serial >= 12:
		return (serial - 12) / 2
	case serial < 0:
		return -1
	}
	return [...]int64{0, 1, 2, 3, 4, 6, 8, -1, 0, 0, -1, -1}[serial]
}

func decodeInteger(serial int64, value []byte) int64 {
	if len(value) == 0 {
		return serial - 8 // The types 8 and 9 are the constants 0 and 1.
	}
	n := int64(int8(value[0]))
	for _, b := range value[1:] {
		n = n<<8 | int64(b)
	}
	return n
}

// cutVarint splits off an integer in SQLite's variable-length encoding.
func cutVarint(b []byte) (n int64, rest []byte) {
	for i, one := range b {
		if i == 8 {
			return n<<8 | int64(one), b[9:]
		}
		n = n<<7 | int64(one&0x7f)
		if one < 0x80 {
			return n, b[i+1:]
		}
	}
	return 0, nil
}

// hasZeroedFacts reports whether zeros begin inside a setting, which leaves its row readable.
func (f *rawFile) hasZeroedFacts() bool {
	for _, facts := range f.facts {
		for key, value := range facts {
			if strings.Contains(key+value, "\x00") {
				return true
			}
		}
	}
	return false
}
