package thumbnail

import (
	"bytes"
	"encoding/binary"
	"image"
)

// jpegHeader is what package image/jpeg does not report.
type jpegHeader struct {
	isBaseline  bool // false if the picture is progressive, or its segments are irregular
	scans       int  // an upper bound
	orientation orientation
}

// JPEG markers, each of which follows a byte 0xff.
const (
	markerBaseline    = 0xc0
	markerExtended    = 0xc1
	markerProgressive = 0xc2
	markerRestart     = 0xd0 // the first of the markers that have no length
	markerScan        = 0xda
	markerExif        = 0xe1
)

// readJPEGHeader reads the segments that precede a JPEG's pixels.
func readJPEGHeader(content []byte) (h jpegHeader) {
	rest := content[2:]
	for len(rest) >= 4 && rest[0] == 0xff {
		marker, end := rest[1], 2+int(binary.BigEndian.Uint16(rest[2:]))
		hasLength := marker >= markerBaseline && marker < markerRestart || marker > markerScan && marker < 0xff
		if !hasLength || marker == markerProgressive || end < 4 || end > len(rest) {
			break
		}
		if tiff, isExif := bytes.CutPrefix(rest[4:end], []byte("Exif\x00\x00")); isExif && marker == markerExif {
			h.orientation = readOrientation(tiff)
		}
		h.isBaseline = h.isBaseline || marker == markerBaseline || marker == markerExtended
		rest = rest[end:]
	}
	// The video in a motion photo has these bytes by chance, but only a progressive picture makes scans cheap to store.
	if !h.isBaseline {
		h.scans = bytes.Count(rest, []byte{0xff, markerScan})
	}
	return h
}

// orientation is the Exif tag that says how a photo must be turned or mirrored for display, from 1 to 8.
type orientation uint16

// readOrientation returns the orientation in Exif data, or 0 if there is none.
func readOrientation(tiff []byte) orientation {
	const orientationTag, entrySize = 0x0112, 12
	if len(tiff) < 8 {
		return 0
	}
	var order binary.ByteOrder = binary.BigEndian
	if tiff[0] == 'I' {
		order = binary.LittleEndian
	}
	directory := tiff[min(uint64(order.Uint32(tiff[4:])), uint64(len(tiff)-2)):]
	entries := directory[2:]
	for count := order.Uint16(directory); count > 0 && len(entries) >= entrySize; count-- {
		if value := order.Uint16(entries[8:]); order.Uint16(entries) == orientationTag && value <= 8 {
			return orientation(value)
		}
		entries = entries[entrySize:]
	}
	return 0
}

func (o orientation) swapsSides() bool { return o >= 5 }

// apply returns the picture as it must be displayed.
func (o orientation) apply(picture *image.RGBA) *image.RGBA {
	if o <= 1 {
		return picture
	}
	width, height := picture.Rect.Dx(), picture.Rect.Dy()
	out := image.NewRGBA(picture.Rect)
	if o.swapsSides() {
		out.Stride, out.Rect = 4*height, image.Rect(0, 0, height, width)
	}
	for y := range height {
		for x := range width {
			to := image.Pt(x, y)
			if o == 2 || o == 3 || o == 7 || o == 8 {
				to.X = width - 1 - x
			}
			if o == 3 || o == 4 || o == 6 || o == 7 {
				to.Y = height - 1 - y
			}
			if o.swapsSides() {
				to.X, to.Y = to.Y, to.X
			}
			out.SetRGBA(to.X, to.Y, picture.RGBAAt(x, y))
		}
	}
	return out
}
