package systemtest

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"image"
	"image/jpeg"
	"image/png"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/filetransfer"
	"positivity-exchange/resources/testkit/testlevel"
)

const (
	// latitude stands for the three fractions of a GPS coordinate.
	latitude = "LATITUDE-IN-24-BYTES-..."
	photoXMP = `<x:xmpmeta><rdf:Description exif:GPSLatitude="LATITUDE,51N" tiff:Make="kept">` +
		`<exif:GPSLongitude>LATITUDE</exif:GPSLongitude><photoshop:City>LATITUDE</photoshop:City></rdf:Description></x:xmpmeta>`
)

// exifWithLocation returns a TIFF structure that turns a picture by 90° and has a latitude.
func exifWithLocation(order binary.AppendByteOrder) []byte {
	b := []byte(map[binary.AppendByteOrder]string{binary.LittleEndian: "II*\x00", binary.BigEndian: "MM\x00*"}[order])
	entry := func(tag, kind uint16, count uint32, value []byte) {
		b = append(order.AppendUint32(order.AppendUint16(order.AppendUint16(b, tag), kind), count), value...)
	}
	b = order.AppendUint16(order.AppendUint32(b, 8), 2)
	entry(0x0112, 3, 1, append(order.AppendUint16(nil, 6), 0, 0)) // orientation
	entry(0x8825, 4, 1, order.AppendUint32(nil, 38))              // the GPS directory
	b = order.AppendUint16(order.AppendUint32(b, 0), 1)
	entry(2, 5, 3, order.AppendUint32(nil, 56))
	return append(order.AppendUint32(b, 0), latitude...)
}

func jpegSegment(marker byte, content ...[]byte) []byte {
	body := slices.Concat(content...)
	return append(binary.BigEndian.AppendUint16([]byte{0xff, marker}, uint16(len(body)+2)), body...)
}

func pngChunk(kind string, content []byte) []byte {
	body := append([]byte(kind), content...)
	chunk := append(binary.BigEndian.AppendUint32(nil, uint32(len(content))), body...)
	return binary.BigEndian.AppendUint32(chunk, crc32.ChecksumIEEE(body))
}

func mp4Box(kind, content string) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(8+len(content))), kind+content...)
}

// darkPixels read as a video's coordinates.
const darkPixels = "+12.34-56.78 dark pixels"

func riffChunk(kind, content string) []byte {
	return append(binary.LittleEndian.AppendUint32([]byte(kind), uint32(len(content))), content...)
}

// darkTIFF returns a big-endian TIFF with a strip on its first page, a tile on its second, and XMP after them.
func darkTIFF() []byte {
	const firstPage, pageSize = 8, 30
	b := binary.BigEndian.AppendUint32([]byte("MM\x00*"), firstPage)
	for i, tags := range [][2]uint32{{273, 279}, {324, 325}} {
		b = binary.BigEndian.AppendUint16(b, 2)
		values := []int{firstPage + 2*pageSize + i*len(darkPixels), len(darkPixels)}
		for j, tag := range tags {
			for _, field := range []uint32{tag<<16 | 4, 1, uint32(values[j])} {
				b = binary.BigEndian.AppendUint32(b, field)
			}
		}
		b = binary.BigEndian.AppendUint32(b, uint32((1-i)*(firstPage+pageSize)))
	}
	return append(b, darkPixels+darkPixels+photoXMP...)
}

func TestLongWebPhotosLoseTheirLocation(t *testing.T) {
	testlevel.Long(t)
	const room = "web-photos"
	c := useSharedCluster(t, room, "terminal-photos")
	t.Parallel()
	p := startChromium(t).signUp(startWeb(t, c.dir, c.router).addr("url")+"/#"+room, "web-photographer")
	terminal := registerUsers(t, c.router, "terminal-photographer")["terminal-photographer"]
	drainEvents(terminal)

	var plainJPEG, plainPNG bytes.Buffer
	picture := image.NewGray(image.Rect(0, 0, 40, 1200)) // wide once it is turned
	if jpeg.Encode(&plainJPEG, picture, nil) != nil || png.Encode(&plainPNG, picture) != nil {
		t.Fatal("cannot encode the picture")
	}
	exif, little, big := []byte("Exif\x00\x00"), exifWithLocation(binary.LittleEndian), exifWithLocation(binary.BigEndian)
	withSegments := func(segments ...[]byte) []byte {
		return slices.Concat(plainJPEG.Bytes()[:2], slices.Concat(segments...), plainJPEG.Bytes()[2:])
	}
	const pngHeader = 33
	photo := withSegments(jpegSegment(0xe1, exif, big), jpegSegment(0xe1, []byte("http://ns.adobe.com/xap/1.0/\x00"+photoXMP)),
		jpegSegment(0xed, []byte("Photoshop 3.0\x008BIM LATITUDE")))
	manifest := mp4Box("jumb", string(mp4Box("jumd", "c2pa...."))+string(mp4Box("cbor", "LATITUDE and LATITUDE")))
	manifestPart := func(number byte, content []byte) []byte {
		return jpegSegment(0xeb, []byte{'J', 'P', 0, 1, 0, 0, 0, number}, manifest[:8], content)
	}
	manifestBox := mp4Box("uuid", "\xd8\xfe\xc3\xd6\x1b\x0e\x48\x3c\x92\x97\x58\x28\x87\x7e\xc4\x81....manifest\x00"+string(manifest))
	for name, test := range map[string]struct {
		file      []byte
		isDecoded bool
	}{
		"JPEG":                       {photo, true},
		"JPEG, little-endian":        {withSegments(jpegSegment(0xe1, exif, little)), true},
		"JPEG with a second picture": {slices.Concat(photo, photo, []byte("ftypmp42\xa9xyz+48.8577+002.2950/")), true},
		"PNG": {slices.Concat(plainPNG.Bytes()[:pngHeader], pngChunk("eXIf", big),
			pngChunk("iTXt", []byte("XML:com.adobe.xmp\x00\x00\x00\x00\x00"+photoXMP)), plainPNG.Bytes()[pngHeader:]), true},
		"WebP":                     {slices.Concat([]byte("RIFF\x00\x00\x00\x00WEBPEXIF\x50\x00\x00\x00"), little, []byte("XMP "+photoXMP)), false},
		"HEIC":                     {slices.Concat([]byte("\x00\x00\x00\x18ftypheic...mdat\x00\x00\x00\x06"), exif, big), false},
		"HEIC with a box of items": {slices.Concat(mp4Box("ftyp", "heic"), mp4Box("meta", "...."), mp4Box("mdat", string(big))), false},
		"MP4": {slices.Concat(mp4Box("ftyp", "isom"), mp4Box("mdat", "frames"),
			mp4Box("moov", string(mp4Box("loci", "\x00\x00\x00\x00LATITUDE"))+"\xa9xyz+48.8577+002.2950/")), false},
		"MP4 of a drone": {slices.Concat(mp4Box("ftyp", "qt  "), mp4Box("moov", "\xa9xyz+48.8577+2.2950")), false},
		"MP4 of a camera": {slices.Concat(mp4Box("ftyp", "XAVC"), mp4Box("mdat", "frames"), mp4Box("moov", ""),
			mp4Box("meta", `hdlr nrtm <Item name="Latitude" value="LATITUDE"/><Item name="Longitude" value="LATITUDE"/>`)), false},
		"animated AVIF": {slices.Concat(mp4Box("ftyp", "avis"), mp4Box("meta", "hdlr pict"), mp4Box("moov", ""),
			mp4Box("mdat", string(big))), false},
		"signed JPEG": {withSegments(manifestPart(1, manifest[8:44]), manifestPart(2, manifest[44:]), jpegSegment(0xe1, exif, big)), true},
		"signed PNG": {slices.Concat(plainPNG.Bytes()[:pngHeader], pngChunk("eXIf", big), pngChunk("caBX", manifest),
			plainPNG.Bytes()[pngHeader:]), true},
		"signed MP4":  {slices.Concat(mp4Box("ftyp", "isom"), manifestBox, mp4Box("moov", ""), mp4Box("mdat", darkPixels)), false},
		"signed HEIC": {slices.Concat(mp4Box("ftyp", "heic"), manifestBox, mp4Box("meta", "hdlr pict")), false},
		"signed, dark WebP": {slices.Concat([]byte("RIFF\x00\x00\x00\x00WEBP"), riffChunk("ALPH", darkPixels),
			riffChunk("C2PA", string(manifest))), false},
		"TIFF with IPTC": {[]byte("MM\x00*\x00\x00\x00\x08\x00\x01" + // one entry, which has 8 bytes at offset 26
			"\x83\xbb\x00\x07\x00\x00\x00\x08\x00\x00\x00\x1a\x00\x00\x00\x00LATITUDE"), false},
		"dark TIFF":                   {darkTIFF(), false},
		"dark JPEG":                   {slices.Concat(photo[:len(photo)-2], []byte(darkPixels+"\xff\xd9\xa9xyz+48.8577+002.2950/")), false},
		"JPEG with many TIFF headers": {slices.Concat(plainJPEG.Bytes(), bytes.Repeat([]byte("II*\x00\x08\x00\x00\x00"), 8192), big), false},

		"TIFF":           {little, false},
		"truncated JPEG": {photo[:len(exif)+len(big)], false},
	} {
		p.eval(fmt.Sprintf(`import('./photo.js').then(m => m.withoutLocation(new Blob([Uint8Array.from(atob(%q), c => c.charCodeAt(0))])))
			.then(blob => { window.cleaned = blob })`, base64.StdEncoding.EncodeToString(test.file)))
		cleaned, err := base64.StdEncoding.DecodeString(p.eval("cleaned.arrayBuffer().then(b => btoa(String.fromCharCode(...new Uint8Array(b))))"))
		if err != nil || len(cleaned) == 0 || bytes.Contains(cleaned, []byte("LATITUDE")) || bytes.Contains(cleaned, []byte("48.8577")) {
			t.Errorf("%s still has its location (%v): %q", name, err, cleaned)
		}
		if bytes.Count(cleaned, []byte(darkPixels)) != bytes.Count(test.file, []byte(darkPixels)) {
			t.Errorf("the pixels of %s have changed: %q", name, cleaned)
		}
		if bytes.Contains(bytes.ToLower(cleaned), []byte("c2pa")) || bytes.Contains(cleaned, []byte("manifest")) {
			t.Errorf("%s still has a part of its manifest: %q", name, cleaned)
		}
		if got := uploadAsTerminal(t, terminal, test.file); !bytes.Equal(got, cleaned) {
			t.Errorf("%s: /upload stores %q, want the browser's %q", name, got, cleaned)
		}
		if !test.isDecoded {
			continue
		}
		if _, _, err := image.Decode(bytes.NewReader(cleaned)); err != nil {
			t.Errorf("%s is damaged: %v", name, err)
		}
		if width := p.eval("createImageBitmap(cleaned).then(picture => picture.width)"); width != "1200" {
			t.Errorf("%s has lost its orientation: its width is %s, want 1200", name, width)
		}
	}

	// Other files stay as they are. A wide picture leaves no gap.
	notes := append([]byte("notes "), photo...)
	p.attachFile("IMG_0001.jpg", photo)
	p.attachFile("notes.bin", notes)
	p.press("Enter", 0)
	p.await("$$('#rows .file').length === 2 && $('.picture img').naturalWidth === 1200 && $('.picture').offsetHeight < 40")
	download := func(i int) []byte {
		out, _ := mustPx(t, 0, "get", "--router", c.router, room, p.eval(fmt.Sprintf("$$('#rows .file')[%d].closest('[data-seq]').dataset.seq", i)))
		return []byte(out)
	}
	if got := download(0); len(got) != len(photo) || bytes.Contains(got, []byte("LATITUDE")) || !bytes.Contains(got, []byte(`tiff:Make="kept"`)) {
		t.Errorf("the stored photo is %q, want it without only the location", got)
	}
	if !bytes.Equal(download(1), notes) {
		t.Error("a file that is no picture was changed")
	}
	if !bytes.Equal(uploadAsTerminal(t, terminal, notes), notes) {
		t.Error("/upload has changed a file that is no picture")
	}
}

// uploadAsTerminal shares a file as /upload does, and returns what the cluster has stored.
func uploadAsTerminal(t *testing.T, s *client.Session, content []byte) []byte {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, path, room := testContext(t), filepath.Join(t.TempDir(), "file"), "terminal-photos"
	must(os.WriteFile(path, content, 0o600))
	postAll(t, s, room)
	records, err := filetransfer.UploadPaths(ctx, s, room, path, func(filetransfer.Progress) {})
	must(err)
	message, err := s.SendRecord(ctx, records[0])
	must(err)
	var stored bytes.Buffer
	_, err = s.Download(ctx, room, message.Seq, &stored, nil)
	must(err)
	return stored.Bytes()
}
