package web

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"fmt"
	"io/fs"
	"net/http"
	"path"
	"strings"
	"time"
)

//go:embed static templates.html
var embedded embed.FS

// asset is an embedded file, ready to serve.
type asset struct {
	contentType    string
	plain, gzipped []byte
}

// assets are the files of the page.
type assets struct {
	build string           // hash of all embedded files, which replaces {{build}} in them
	files map[string]asset // by URL path
}

// loadAssets reads and compresses the embedded files.
func loadAssets() (assets, error) {
	// The types are fixed, because package mime would take them from the operating system.
	types := map[string]string{
		".html": "text/html; charset=utf-8", ".css": "text/css; charset=utf-8", ".js": "text/javascript; charset=utf-8",
		".svg": "image/svg+xml", ".png": "image/png", ".json": "application/manifest+json",
	}
	hash, contents := sha256.New(), map[string][]byte{}
	err := fs.WalkDir(embedded, ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			contents[name], err = embedded.ReadFile(name)
			hash.Write(contents[name])
		}
		return err
	})
	a := assets{build: fmt.Sprintf("%.8x", hash.Sum(nil)), files: map[string]asset{}}
	for name, content := range contents {
		url, isStatic := strings.CutPrefix(name, "static")
		if !isStatic {
			continue
		}
		content = bytes.ReplaceAll(content, []byte("{{build}}"), []byte(a.build))
		var gzipped bytes.Buffer
		w := gzip.NewWriter(&gzipped)
		if _, err := w.Write(content); err != nil {
			return a, err
		}
		if err := w.Close(); err != nil {
			return a, err
		}
		a.files[strings.TrimSuffix(url, "index.html")] = asset{types[path.Ext(name)], content, gzipped.Bytes()}
	}
	return a, err
}

// ServeHTTP serves a file. Browsers revalidate it on every load, so that an upgrade takes effect at once.
func (a assets) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	file, found := a.files[r.URL.Path]
	if !found {
		http.NotFound(w, r)
		return
	}
	header, content := w.Header(), file.plain
	header.Set("Content-Type", file.contentType)
	header.Set("ETag", `W/"`+a.build+`"`)
	header.Set("Vary", "Accept-Encoding")
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		header.Set("Content-Encoding", "gzip")
		content = file.gzipped
	}
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(content))
}
