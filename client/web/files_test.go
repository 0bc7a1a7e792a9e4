package web

import (
	"fmt"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"positivity-exchange/comms"
)

func TestOnlyPicturesAndRecordingsAreServedInline(t *testing.T) {
	const binary = "application/octet-stream"
	for _, c := range []struct{ name, content, wantType, wantDisposition string }{
		{"a.png", "\x89PNG\r\n\x1a\n", "image/png", "inline; filename=a.png"},
		{"a.txt", "GIF89a", "image/gif", "inline; filename=a.txt"},
		{"a.webp", "RIFF\x00\x00\x00\x00WEBPVP8 ", "image/webp", "inline; filename=a.webp"},
		{"a.jpg", "\xff\xd8\xff", "image/jpeg", "inline; filename=a.jpg"},
		{"a.mov", "\x00\x00\x00\x14ftypqt  ", "video/mp4", "inline; filename=a.mov"},
		{"a.mp3", "\xff\xfb\x50", "audio/mpeg", "inline; filename=a.mp3"},
		{"a.wav", "RIFF\x00\x00\x00\x00WAVE", "audio/wav", "inline; filename=a.wav"},
		{"a.mp4", "\x00\x00\x00\x18ftypheic", binary, "attachment; filename=a.mp4"},
		{"a.mp3", "\xff\xfe<\x00h\x00", binary, "attachment; filename=a.mp3"},
		{"a.mp4", "#EXTM3U", binary, "attachment; filename=a.mp4"},
		{"a.svg", `<svg xmlns="http://www.w3.org/2000/svg"><script>alert(1)</script></svg>`, binary, "attachment; filename=a.svg"},
		{"a.png", `<?xml version="1.0"?><svg/>`, binary, "attachment; filename=a.png"},
		{`.a"; b.html`, "<!doctype html>", binary, `attachment; filename="a\"; b.html"`},
		{"é.pdf", "%PDF-", binary, "attachment; filename*=utf-8''%C3%A9.pdf"},
	} {
		content, w := c.content+strings.Repeat(" ", 2*sniffLength), httptest.NewRecorder()
		out := &fileResponse{w: w, file: comms.File{Name: c.name, Size: int64(len(content))}}
		for i := range len(content) {
			if _, err := out.Write([]byte{content[i]}); err != nil {
				t.Fatal(err)
			}
		}
		if w.Body.Len() == len(content) {
			t.Errorf("%s: the response is complete before the hash is verified", c.name)
		}
		if err := out.flush(0); err != nil || w.Body.String() != content {
			t.Errorf("%s: the body differs: %v", c.name, err)
		}
		if got := w.Header(); got.Get("Content-Type") != c.wantType || got.Get("Content-Disposition") != c.wantDisposition {
			t.Errorf("%s: served with %v, want %s and %s", c.name, got, c.wantType, c.wantDisposition)
		}
	}
}

func TestParseRange(t *testing.T) {
	for header, want := range map[string]string{ // in a file of 10 bytes
		"bytes=0-1": "2 at 0", "bytes=3-": "7 at 3", "bytes=9-99": "1 at 9", "bytes=-4": "4 at 6", "bytes=-99": "10 at 0",
		"bytes=10-": "0 at 10", "bytes=11-12": "0 at 11", "bytes=-0": "0 at 10",
		"bytes=-": "", "bytes=2-1": "", "bytes=0-1,4-5": "", "lines=0-1": "", "bytes=0-9223372036854775807": "",
	} {
		got := ""
		if offset, length, ok := parseRange(header, 10); ok {
			got = fmt.Sprint(length, " at ", offset)
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", header, got, want)
		}
	}
}

func TestUploadsAreLimitedPerUserAndInTotal(t *testing.T) {
	var uploads uploadCounter
	for i := range maxUploadsPerUser + 1 {
		if got, want := uploads.begin("ada"), i < maxUploadsPerUser; got != want {
			t.Fatalf("upload %d of one user: admitted %t, want %t", i+1, got, want)
		}
	}
	for i := maxUploadsPerUser; i <= maxUploads; i++ {
		if got, want := uploads.begin("user"+strconv.Itoa(i)), i < maxUploads; got != want {
			t.Fatalf("upload %d of all users: admitted %t, want %t", i+1, got, want)
		}
	}
	if uploads.end("ada"); !uploads.begin("ada") || uploads.begin("bob") {
		t.Error("a finished upload does not free exactly one slot")
	}
}
