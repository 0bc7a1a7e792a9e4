package filetransfer

import (
	"bytes"
	"cmp"
	"slices"
)

// Pixels can look like metadata: in a dark, uncompressed picture, they read as digits and signs. This file finds them, so
// that location.go searches only the rest. client/web/static/pixels.js has the same rules.

// extent is a range of offsets in a file.
type extent struct{ start, end int64 }

// outsidePixels returns the parts of a picture that may have metadata, in order. The coded pictures of HEIC, AVIF and
// JPEG XL count as such, like the further pictures and the video that follow a JPEG, because they are compressed.
func outsidePixels(file []byte) (parts []extent) {
	var pixels []extent
	switch start := string(span(file, 0, 2)); start {
	case "\xff\xd8":
		pixels = jpegScans(file)
	case "RI":
		pixels = webpFrames(file)
	case "II", "MM":
		pixels = tiffStrips(tiff(file))
	}
	slices.SortFunc(pixels, func(a, b extent) int { return cmp.Compare(a.start, b.start) })
	at, size := int64(0), int64(len(file))
	for _, e := range append(pixels, extent{size, size}) {
		if end := min(e.start, size); at < end {
			parts = append(parts, extent{at, end})
		}
		at = max(at, e.end)
	}
	return parts
}

// jpegScans returns the coded data of the first picture. A scan ends at the next marker, except for a restart marker.
func jpegScans(file []byte) (scans []extent) {
	const startOfScan, endOfImage, firstRestart, lastRestart = 0xda, 0xd9, 0xd0, 0xd7
	size := int64(len(file))
	for at := int64(2); at+4 <= size && file[at] == 0xff && file[at+1] != endOfImage; {
		marker := file[at+1]
		at += 2 + number(file, at+2, 2, false)
		if marker != startOfScan {
			continue
		}
		start := at
		for ; at+1 < size; at++ {
			if next := file[at+1]; file[at] == 0xff && next != 0 && (next < firstRestart || next > lastRestart) {
				break
			}
		}
		scans = append(scans, extent{start, at})
	}
	return scans
}

func webpFrames(file []byte) (frames []extent) {
	for at := int64(12); at+8 <= int64(len(file)); {
		end := at + 8 + number(file, at+4, 4, true)
		if slices.Contains([]string{"VP8 ", "VP8L", "ALPH", "ANMF"}, string(span(file, at, 4))) {
			frames = append(frames, extent{at + 8, end})
		}
		at = end + end%2
	}
	return frames
}

// tiffStrips returns the strips and tiles of all pages, and of the further pictures of a raw photo. It omits an embedded
// JPEG, which has metadata of its own.
func tiffStrips(t tiff) (strips []extent) {
	const stripOffsets, stripSizes, tileOffsets, tileSizes, subdirectories = 273, 279, 324, 325, 330
	budget := int64(len(t)) // Only directories that overlap can exhaust it.
	values := func(directory, tag int64) (list []int64) {
		entry, ok := t.find(directory, tag)
		size, count := t.typeSize(entry), t.long(entry+4)
		if !ok || size == 0 || size > 4 || count > budget {
			return nil
		}
		budget -= count
		at := entry + 8
		if size*count > 4 {
			at = t.long(at)
		}
		for i := range count {
			list = append(list, t.number(at+i*size, size))
		}
		return list
	}
	isVisited := map[int64]bool{0: true}
	for queue := []int64{t.long(4)}; len(queue) > 0; queue = queue[1:] {
		directory := queue[0]
		if isVisited[directory] {
			continue
		}
		isVisited[directory] = true
		offsets := append(values(directory, stripOffsets), values(directory, tileOffsets)...)
		sizes := append(values(directory, stripSizes), values(directory, tileSizes)...)
		for i, at := range offsets[:min(len(offsets), len(sizes))] {
			if !bytes.HasPrefix(span(t, at, 3), []byte(jpegStart)) {
				strips = append(strips, extent{at, at + sizes[i]})
			}
		}
		next := t.long(directory + 2 + t.short(directory)*entrySize)
		queue = append(append(queue, next), values(directory, subdirectories)...)
	}
	return strips
}

// tiff is a TIFF structure, from its header on. Exif has this format too.
type tiff []byte

const (
	entrySize = 12
	// maxEntries is how many entries of a directory are read. Without a limit, headers that share a directory would take
	// quadratic time.
	maxEntries = 256
)

// tiffHeaders returns the start of a TIFF structure in either byte order.
func tiffHeaders() []string { return []string{"II*\x00", "MM\x00*"} }

func (t tiff) number(at, size int64) int64 { return number(t, at, size, t[0] == 'I') }
func (t tiff) short(at int64) int64        { return t.number(at, 2) }
func (t tiff) long(at int64) int64         { return t.number(at, 4) }

// typeSize returns the size of each of an entry's values, or 0 if its type is unknown.
func (t tiff) typeSize(entry int64) int64 {
	return number([]byte{0, 1, 1, 2, 4, 8, 1, 1, 2, 4, 8, 4, 8, 4}, t.short(entry+2), 1, false)
}

// find returns the offset of a directory's entry.
func (t tiff) find(directory, tag int64) (entry int64, ok bool) {
	if directory < 8 {
		return 0, false
	}
	for i := range min(t.short(directory), maxEntries) {
		if entry := directory + 2 + i*entrySize; t.short(entry) == tag {
			return entry, true
		}
	}
	return 0, false
}
