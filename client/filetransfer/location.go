package filetransfer

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"iter"
	"regexp"
	"slices"
	"sync"
)

// A phone records in each photo and video where it was taken. This file removes that before an upload, by the same rules
// as client/web/static/photo.js; one test runs both on the same files. The metadata is overwritten in place, so the
// pixels, the orientation and the colour profile stay as they are.

// The patterns that search a whole file begin with a literal, which makes them fast.
var (
	pictureStart = regexp.MustCompile(`(?s)^(RIFF.{1,4}WEBP|.{1,4}ftyp|.{1,4}JXL |II\*\x00|MM\x00\*)`)
	boxType      = regexp.MustCompile(`^[\w ]{4}$`)
	placeChunk   = regexp.MustCompile(`^(tEXt|zTXt|iTXt)(XML:com\.adobe\.xmp|Raw profile|exif:GPS)`)

	// xmpPlace matches a property after its prefix: an attribute with its value, or the start of an element.
	// Like sonyPlace, it is compiled on first use, because its long repetitions would delay each start of px.
	xmpPlace = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`:(GPS\w*|Gps\w*|Latitude|Longitude|Longtitude|Location\w*|Sublocation|City|State|Country\w*)` +
			`(?:(\s*=\s*(?:"[^"]{0,500}"|'[^']{0,500}'))|[\s>])`)
	})
	xmpPrefix = regexp.MustCompile(`[\s<][\w-]{1,40}$`)
	sonyPlace = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`<Item name="(?:GPS)?(?:Latitude|Longitude|Altitude)"[^<>]{0,200}/>`)
	})

	// Videos have coordinates such as +48.8577+002.2950/. The two patterns meet at the first point.
	coordinatesStart = regexp.MustCompile(`[+-]\d{1,6}$`)
	coordinatesRest  = regexp.MustCompile(`\.\d{2,20}[+-]\d{1,7}\.\d{2,20}(?:[+-][\d.]{1,20})?`)
)

// withoutLocation returns a file's content, without location data if it is a picture or a video. It modifies file.
func withoutLocation(file []byte) []byte {
	switch boxes := videoMetadata(file); {
	case boxes != nil:
		for _, box := range boxes {
			clearMetadata(box)
		}
	case bytes.HasPrefix(file, []byte("\x89PNG")):
		return cleanPNG(file)
	case bytes.HasPrefix(file, []byte("\xff\xd8\xff")), pictureStart.Match(span(file, 0, 12)):
		clearMetadata(file)
	}
	return file
}

// span returns up to size bytes at an offset. Offsets come from the file, and may lie outside it.
func span(b []byte, at, size int64) []byte {
	if at < 0 || at > int64(len(b)) || size < 0 {
		return nil
	}
	return b[at : at+min(size, int64(len(b))-at)]
}

// number reads an unsigned integer of up to 8 bytes, or returns 0 beyond the end.
func number(b []byte, at, size int64, isLittleEndian bool) (n int64) {
	digits := slices.Clone(span(b, at, size))
	if int64(len(digits)) < size {
		return 0
	}
	if isLittleEndian {
		slices.Reverse(digits)
	}
	for _, digit := range digits {
		n = n<<8 | int64(digit)
	}
	return n
}

// occurrences yields each offset of a signature.
func occurrences(b []byte, signature string) iter.Seq[int64] {
	return func(yield func(int64) bool) {
		for at := 0; ; at += len(signature) {
			distance := bytes.Index(b[at:], []byte(signature))
			at += distance
			if distance < 0 || !yield(int64(at)) {
				return
			}
		}
	}
}

// videoMetadata returns the top-level boxes of an MP4 or QuickTime file, except its frames. It returns nil for any other
// or a damaged file, and for a HEIC or AVIF picture, which keeps its metadata among the pixels.
func videoMetadata(file []byte) (boxes [][]byte) {
	if string(span(file, 4, 4)) != "ftyp" {
		return nil
	}
	hasMovie := false
	for rest := file; len(rest) > 0; {
		size, kind := number(rest, 0, 4, false), string(span(rest, 4, 4))
		switch size {
		case 0:
			size = int64(len(rest))
		case 1:
			size = number(rest, 8, 8, false)
		}
		box := span(rest, 0, size)
		isPicture := kind == "meta" && bytes.Contains(span(box, 0, 64), []byte("pict"))
		if size < 8 || !boxType.MatchString(kind) || isPicture {
			return nil
		}
		if kind != "mdat" {
			boxes = append(boxes, box)
		}
		hasMovie, rest = hasMovie || kind == "moov", rest[len(box):]
	}
	if !hasMovie {
		return nil
	}
	return boxes
}

func clearMetadata(b []byte) {
	for _, tiffHeader := range []string{"II*\x00", "MM\x00*"} { // Exif, in either byte order
		for at := range occurrences(b, tiffHeader) {
			clearGPS(b[at:])
		}
	}
	clearXMP(b)
	for _, match := range sonyPlace().FindAll(b, -1) {
		blank(match)
	}
	// IPTC has the names of places. Its JPEG segment begins with a length that includes itself.
	const iptc = "Photoshop 3.0\x00"
	for at := range occurrences(b, iptc) {
		if string(span(b, at-4, 2)) == "\xff\xed" {
			clear(span(b, at+int64(len(iptc)), number(b, at-2, 2, false)-2-int64(len(iptc))))
		}
	}
	for _, match := range coordinatesRest.FindAllIndex(b, -1) {
		start := coordinatesStart.Find(b[max(0, match[0]-7):match[0]])
		for i := match[0] - len(start); start != nil && i < match[1]; i++ {
			if '0' <= b[i] && b[i] <= '9' {
				b[i] = '0'
			}
		}
	}
	// MP4 has coordinates as numbers in the box "loci", which becomes padding. A box begins with its size.
	for at := range occurrences(b, "loci\x00\x00\x00\x00") {
		if string(span(b, at-4, 2)) == "\x00\x00" {
			clear(span(b, at, number(b, at-2, 2, false)-4))
			copy(b[at:], "free")
		}
	}
}

func blank(b []byte) { copy(b, bytes.Repeat([]byte(" "), len(b))) }

// clearXMP blanks the properties of places, which are attributes or elements under any prefix.
func clearXMP(b []byte) {
	for _, match := range xmpPlace().FindAllSubmatchIndex(b, -1) {
		colon, nameEnd, end, isAttribute := match[0], match[3], match[1], match[4] >= 0
		prefix := xmpPrefix.Find(b[max(0, colon-41):colon])
		start := colon - len(prefix)
		switch {
		case prefix == nil:
		case prefix[0] == '<':
			closing := []byte("</" + string(b[start+1:nameEnd]) + ">")
			if distance := bytes.Index(span(b, int64(end), int64(5000+len(closing))), closing); distance >= 0 {
				blank(b[start : end+distance+len(closing)])
			}
		case isAttribute:
			blank(b[start:end])
		}
	}
}

// clearGPS empties the GPS directory of a TIFF structure. It changes nothing in other data that begins like one.
func clearGPS(tiff []byte) {
	const gpsPointerTag, entrySize, maxEntries = 0x8825, 12, 64
	typeSizes := []byte{0, 1, 1, 2, 4, 8, 1, 1, 2, 4, 8, 4, 8, 4}
	isLittleEndian := tiff[0] == 'I'
	short := func(at int64) int64 { return number(tiff, at, 2, isLittleEndian) }
	long := func(at int64) int64 { return number(tiff, at, 4, isLittleEndian) }
	entriesOf := func(directory int64) (entries []int64) {
		for i := int64(0); directory >= 8 && i < short(directory); i++ {
			entries = append(entries, directory+2+i*entrySize)
		}
		return entries
	}
	first := entriesOf(long(4))
	pointer := slices.IndexFunc(first, func(at int64) bool { return short(at) == gpsPointerTag && long(at+4) == 1 })
	if pointer < 0 {
		return
	}
	directory := long(first[pointer] + 8)
	entries := entriesOf(directory)
	if len(entries) == 0 || len(entries) > maxEntries {
		return
	}
	for _, at := range entries {
		size := number(typeSizes, short(at+2), 1, false) * long(at+4)
		if size > 4 && size < 4096 { // Smaller values are in the entry.
			clear(span(tiff, long(at+8), size))
		}
	}
	clear(span(tiff, directory, int64(2+len(entries)*entrySize)))
}

// cleanPNG returns a cleaned copy of a PNG file. Its chunks have checksums, and may hold metadata in compressed form.
func cleanPNG(file []byte) []byte {
	const signatureSize, overhead = 8, 12 // A chunk has a length, a type and a checksum.
	cleaned := slices.Clone(span(file, 0, signatureSize))
	rest := file[len(cleaned):]
	for len(rest) >= overhead {
		size := overhead + number(rest, 0, 4, false)
		chunk := span(rest, 0, size)
		if string(chunk[4:8]) == "eXIf" && int64(len(chunk)) == size {
			clearMetadata(chunk[8 : size-4])
			binary.BigEndian.PutUint32(chunk[size-4:], crc32.ChecksumIEEE(chunk[4:size-4]))
		}
		if !placeChunk.Match(span(chunk, 4, 28)) {
			cleaned = append(cleaned, chunk...)
		}
		rest = rest[len(chunk):]
	}
	return append(cleaned, rest...)
}
