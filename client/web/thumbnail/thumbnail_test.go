package thumbnail

import (
	"bytes"
	"encoding/binary"
	"errors"
	"image"
	"image/color"
	"image/draw"
	"image/gif"
	"image/jpeg"
	"image/png"
	"slices"
	"testing"

	"positivity-exchange/resources/contain"
)

// encode returns a picture that is black in its top left quarter, and otherwise white, or transparent in a PNG.
func encode(t testing.TB, format string, width, height int) []byte {
	picture := image.NewRGBA(image.Rect(0, 0, width, height))
	if format != "png" {
		draw.Draw(picture, picture.Rect, image.White, image.Point{}, draw.Src)
	}
	draw.Draw(picture, image.Rect(0, 0, width/2, height/2), image.Black, image.Point{}, draw.Src)
	var out bytes.Buffer
	var err error
	switch format {
	case "png":
		err = png.Encode(&out, picture)
	case "gif":
		err = gif.Encode(&out, picture, &gif.Options{NumColors: 256})
	default:
		err = jpeg.Encode(&out, picture, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// describe returns a thumbnail's size, and its corners from the top left to the bottom right, with # for black.
func describe(t *testing.T, content []byte) (size image.Point, corners string) {
	small, err := Make(content)
	if err != nil {
		t.Fatal(err)
	}
	picture, err := jpeg.Decode(bytes.NewReader(small))
	if err != nil {
		t.Fatal(err)
	}
	size = picture.Bounds().Size()
	for _, at := range []image.Point{{0, 0}, {size.X - 1, 0}, {0, size.Y - 1}, size.Sub(image.Pt(1, 1))} {
		corners += map[bool]string{true: "#", false: "."}[color.GrayModel.Convert(picture.At(at.X, at.Y)).(color.Gray).Y < 128]
	}
	return size, corners
}

func TestThumbnailFitsAndKeepsItsShape(t *testing.T) {
	for _, c := range []struct {
		format     string
		size, want image.Point
	}{
		{"jpeg", image.Pt(1344, 1792), image.Pt(336, 448)},
		{"png", image.Pt(2176, 100), image.Pt(1088, 50)},
		{"gif", image.Pt(40, 30), image.Pt(40, 30)},
	} {
		if size, corners := describe(t, encode(t, c.format, c.size.X, c.size.Y)); size != c.want || corners != "#..." {
			t.Errorf("%s of %v: got %v with the corners %s, want %v and #...", c.format, c.size, size, corners, c.want)
		}
	}
}

func withOrientation(photo []byte, value byte) []byte {
	exif := slices.Concat([]byte("Exif\x00\x00MM\x00*\x00\x00\x00\x08\x00\x01\x01\x12\x00\x03\x00\x00\x00\x01\x00"), []byte{value, 0, 0})
	return slices.Concat(photo[:2], []byte{0xff, markerExif, 0, byte(len(exif) + 2)}, exif, photo[2:])
}

func TestPhotoIsTurnedUpright(t *testing.T) {
	for i, want := range []string{"#...", ".#..", "...#", "..#.", "#...", ".#..", "...#", "..#."} {
		size, corners := describe(t, withOrientation(encode(t, "jpeg", 64, 32), byte(i+1)))
		if corners != want || (size.Y == 64) != (i >= 4) {
			t.Errorf("orientation %d: got %v with the corners %s, want %s", i+1, size, corners, want)
		}
	}
}

func TestCostlyPicturesAreRejected(t *testing.T) {
	// altered returns a small JPEG whose header claims another kind and size.
	altered := func(marker byte, side uint16) []byte {
		photo := encode(t, "jpeg", 8, 8)
		at := bytes.Index(photo, []byte{0xff, markerBaseline})
		photo[at+1] = marker
		binary.BigEndian.PutUint16(photo[at+5:], side)
		binary.BigEndian.PutUint16(photo[at+7:], side)
		return photo
	}
	for name, content := range map[string][]byte{
		"baseline":    altered(markerBaseline, 9000),
		"progressive": altered(markerProgressive, 4000),
		"scans":       append(altered(markerProgressive, 8), bytes.Repeat([]byte{0xff, markerScan}, maxScans)...),
		"gif":         []byte("GIF89a\xff\xff\xff\xff\x00\x00\x00"),
	} {
		if _, err := Make(content); !errors.Is(err, ErrTooLarge) {
			t.Errorf("%s: got %v, want %v", name, err, ErrTooLarge)
		}
	}
}

func FuzzMake(f *testing.F) {
	f.Add(withOrientation(encode(f, "jpeg", 8, 8), 6))
	f.Add(encode(f, "png", 8, 8)[:50])
	f.Add([]byte("<svg/>"))
	f.Fuzz(func(t *testing.T, content []byte) {
		small, err := Make(content)
		if err != nil {
			return
		}
		if config, err := jpeg.DecodeConfig(bytes.NewReader(small)); err != nil || config.Width > maxWidth || config.Height > maxHeight {
			t.Errorf("the thumbnail is %+v (%v)", config, err)
		}
	})
}

func TestPanicOfADecoderIsAnError(t *testing.T) {
	if _, err := Make([]byte("panic-in-thumbnail")); !errors.Is(err, contain.ErrPanic) {
		t.Errorf("got %v, want ErrPanic", err)
	}
}
