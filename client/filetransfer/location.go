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
// orientation and the colour profile stay as they are.

const (
	jpegStart = "\xff\xd8\xff"

	// A C2PA manifest ("Content Credentials") can repeat the location in any encoding, so it is removed whole. These are
	// the start of its JUMBF box's content, and the type of the box that wraps it in MP4 and HEIC.
	manifestLabel = "jumdc2pa"
	manifestUUID  = "uuid\xd8\xfe\xc3\xd6\x1b\x0e\x48\x3c\x92\x97\x58\x28\x87\x7e\xc4\x81"
)

// The patterns that search a whole file begin with a literal, which makes them fast.
var (
	pictureStart = regexp.MustCompile(`(?s)^(RIFF.{1,4}WEBP|.{1,4}ftyp|.{1,4}JXL |II\*\x00|MM\x00\*)`)
	boxType      = regexp.MustCompile(`^[\w ]{4}$`)
	placeChunk   = regexp.MustCompile(`^(caBX|(tEXt|zTXt|iTXt)(XML:com\.adobe\.xmp|Raw profile|exif:GPS))`)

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
			clearMetadata(box, extent{0, int64(len(box))})
		}
	case bytes.HasPrefix(file, []byte("\x89PNG")):
		return cleanPNG(file)
	case bytes.HasPrefix(file, []byte(jpegStart)), pictureStart.Match(span(file, 0, 12)):
		clearMetadata(file, outsidePixels(file)...)
		if slices.Contains(tiffHeaders(), string(span(file, 0, 4))) {
			clearIPTC(file)
		}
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
	digits := span(b, at, size)
	if int64(len(digits)) < size {
		return 0
	}
	for i, digit := range digits {
		if isLittleEndian {
			digit = digits[len(digits)-1-i]
		}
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

// clearMetadata removes the location from some parts of a file.
func clearMetadata(file []byte, parts ...extent) {
	for _, part := range parts {
		b := file[part.start:part.end]
		for _, tiffHeader := range tiffHeaders() { // Exif
			for at := range occurrences(b, tiffHeader) {
				clearGPS(file[part.start+at:]) // Its directories may follow the pixels.
			}
		}
		clearText(b)
		clearSegmentsAndBoxes(b)
	}
}

func clearSegmentsAndBoxes(b []byte) {
	// A JPEG segment begins with a marker, and a length that includes itself. IPTC has the names of places.
	for at := range occurrences(b, "Photoshop 3.0\x00") {
		if string(span(b, at-4, 2)) == "\xff\xed" {
			clear(span(b, at, number(b, at-2, 2, false)-2))
		}
	}
	for at := range occurrences(b, "jumb") { // Each segment of a manifest repeats the header of its box.
		if string(span(b, at-16, 2)) == "\xff\xeb" && string(span(b, at-12, 2)) == "JP" {
			clear(span(b, at-12, number(b, at-14, 2, false)-2))
		}
	}
	for at := range occurrences(b, manifestUUID) {
		freeBox(b, at)
	}
	for at := range occurrences(b, manifestLabel) {
		if string(span(b, at-8, 4)) != "jumb" {
			continue
		}
		freeBox(b, at-8)
		if chunk := span(b, at-20, 4); string(chunk) == "C2PA" { // in WebP
			copy(chunk, "JUNK")
		}
	}
	for at := range occurrences(b, "loci\x00\x00\x00\x00") { // MP4 has coordinates as numbers in this box.
		if string(span(b, at-4, 2)) == "\x00\x00" {
			freeBox(b, at)
		}
	}
}

// freeBox turns a box into padding. at is the offset of its type, which follows its size.
func freeBox(b []byte, at int64) {
	clear(span(b, at, number(b, at-4, 4, false)-4))
	copy(b[at:], "free")
}

func clearText(b []byte) {
	clearXMP(b)
	for _, match := range sonyPlace().FindAll(b, -1) {
		blank(match)
	}
	for _, match := range coordinatesRest.FindAllIndex(b, -1) {
		start := coordinatesStart.Find(b[max(0, match[0]-7):match[0]])
		for i := match[0] - len(start); start != nil && i < match[1]; i++ {
			if '0' <= b[i] && b[i] <= '9' {
				b[i] = '0'
			}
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
func clearGPS(t tiff) {
	const gpsPointerTag, maxGPSEntries = 0x8825, 64
	pointer, ok := t.find(t.long(4), gpsPointerTag)
	directory := t.long(pointer + 8)
	count := t.short(directory)
	if !ok || t.long(pointer+4) != 1 || directory < 8 || count == 0 || count > maxGPSEntries {
		return
	}
	for i := range count {
		entry := directory + 2 + i*entrySize
		if size := t.typeSize(entry) * t.long(entry+4); size > 4 && size < 4096 { // Smaller values are in the entry.
			clear(span(t, t.long(entry+8), size))
		}
	}
	clear(span(t, directory, 2+count*entrySize))
}

// clearIPTC empties the entries of a TIFF file that have IPTC's names of places.
func clearIPTC(t tiff) {
	const iptcTag, photoshopTag = 33723, 34377
	for _, tag := range []int64{iptcTag, photoshopTag} {
		entry, ok := t.find(t.long(4), tag)
		if size := t.typeSize(entry) * t.long(entry+4); ok && size > 4 {
			clear(span(t, t.long(entry+8), size))
		}
	}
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
			clearMetadata(chunk[:size-4], extent{8, size - 4})
			binary.BigEndian.PutUint32(chunk[size-4:], crc32.ChecksumIEEE(chunk[4:size-4]))
		}
		if !placeChunk.Match(span(chunk, 4, 28)) {
			cleaned = append(cleaned, chunk...)
		}
		rest = rest[len(chunk):]
	}
	return append(cleaned, rest...)
}
