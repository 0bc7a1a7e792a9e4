package web

import (
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"positivity-exchange/comms"
)

func TestOnlyRasterPicturesAreServedInline(t *testing.T) {
	const binary = "application/octet-stream"
	for _, c := range []struct{ name, content, wantType, wantDisposition string }{
		{"a.png", "\x89PNG\r\n\x1a\n", "image/png", "inline; filename=a.png"},
		{"a.txt", "GIF89a", "image/gif", "inline; filename=a.txt"},
		{"a.webp", "RIFF\x00\x00\x00\x00WEBPVP8 ", "image/webp", "inline; filename=a.webp"},
		{"a.jpg", "\xff\xd8\xff", "image/jpeg", "inline; filename=a.jpg"},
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
