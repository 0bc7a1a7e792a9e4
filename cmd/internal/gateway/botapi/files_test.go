package botapi

import (
	"fmt"
	"io"
	"net/http/httptest"
	"strings"
	"testing"

	"positivity-exchange/resources/atomicfile"
)

func TestMultipartUpload(t *testing.T) {
	const (
		field = "--b\r\nContent-Disposition: form-data; name=channel_id\r\n\r\ngo\r\n"
		file  = "--b\r\nContent-Disposition: form-data; name=files; filename=%s\r\n\r\n%s\r\n"
		end   = "--b--\r\n"
	)
	files := fmt.Sprintf(file+file, "a.txt", "first", "b.txt", "second")
	for name, c := range map[string]struct{ body, want string }{
		"two files":      {files + field + end, "go a.txt=first b.txt=second"},
		"truncated":      {field + files, "rejected"},
		"too many parts": {strings.Repeat(field, maxFormParts) + files + end, "rejected"},
	} {
		spool, err := atomicfile.NewSpool(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		defer spool.Close()
		q := &request{Request: httptest.NewRequest("POST", "/", strings.NewReader(c.body)), w: httptest.NewRecorder()}
		q.Header.Set("Content-Type", "multipart/form-data; boundary=b")
		uploads, err := q.readUploads(spool)
		got := q.FormValue("channel_id")
		for _, upload := range uploads {
			content, _ := io.ReadAll(upload.Content)
			got += " " + upload.Name + "=" + string(content)
		}
		if err != nil {
			got = "rejected"
		}
		if got != c.want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, c.want)
		}
	}
}
