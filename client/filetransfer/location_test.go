package filetransfer

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// FuzzWithoutLocation checks damaged files. TestLongWebPhotosLoseTheirLocation compares intact ones with the browser.
func FuzzWithoutLocation(f *testing.F) {
	for _, seed := range []string{
		"", "\x89PNG", "\x89PNG\r\n\x1a\n\xff\xff\xff\xffeXIf....", "\x00\x00\x00\x01ftyp\xff\xff\xff\xff\xff\xff\xff\xff",
		"MM\x00*\x00\x00\x00\x08\x00\x01\x88\x25\x00\x04\x00\x00\x00\x01\x00\x00\x00\x16\x00\x02\x00\x02\x00\x05\x00\x00\x00\x03\xff",
		"\xff\xd8\xff\xed\x00\x00Photoshop 3.0\x00\x00\x00\x00\x00loci\x00\x00\x00\x00<a:City>.12+1.23",
		"II*\x00\x08\x00\x00\x00\x01\x00\x11\x01\x05\x00\x01\x00\x00\x00\x16\x00\x00\x00\x08\x00\x00\x00\xff\xff\xff\xff",
		"RIFF....WEBPC2PA....\x00\x00\x00\x20jumb....jumdc2pa", "\xff\xd8\xff\xda\x00\x02\xff\x00\xff\xd9",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		cleaned := withoutLocation(slices.Clone(file))
		if len(cleaned) != len(file) && !bytes.HasPrefix(file, []byte("\x89PNG")) {
			t.Errorf("got %d bytes, want %d", len(cleaned), len(file))
		}
	})
}

func TestPixelsStayAsTheyAre(t *testing.T) {
	photo := make([]byte, 10<<20)
	rand.NewChaCha8([32]byte{}).Read(photo) //nolint:errcheck // It never fails.
	copy(photo, "\xff\xd8\xff")
	if !bytes.Equal(withoutLocation(slices.Clone(photo)), photo) {
		t.Error("a photo without a location was changed")
	}
}

// BenchmarkWithoutLocation includes files whose time would grow faster than their size without maxEntries and the budget
// of tiffStrips.
func BenchmarkWithoutLocation(b *testing.B) {
	for name, unit := range map[string]string{
		"TIFF headers": "II*\x00\x08\x00\x00\x00", "directories": "MM\x00*\x00\x00\x00\x08\x00\x01\x01\x4a\x00\x01\x00\x00\x10\x00",
	} {
		for _, size := range []int{8 << 10, 1 << 20} {
			file := bytes.Repeat([]byte(unit), size/len(unit))
			b.Run(fmt.Sprint(name, "/", size), func(b *testing.B) {
				b.SetBytes(int64(len(file)))
				for b.Loop() {
					withoutLocation(file)
				}
			})
		}
	}
}
