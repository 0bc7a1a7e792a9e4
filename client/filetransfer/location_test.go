package filetransfer

import (
	"bytes"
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
