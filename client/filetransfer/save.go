package filetransfer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/atomicfile"
)

// Download is like Session.Download, but reports a Progress.
func Download(ctx context.Context, s *client.Session, room string, seq uint64, w io.Writer, progress func(Progress)) (comms.File, error) {
	return s.Download(ctx, room, seq, w, func(file comms.File, done int64) {
		progress(Progress{Verb: "downloading", Name: file.Name, Done: done, Total: file.Size})
	})
}

// Save downloads a message's file into the user's downloads directory, and returns its path. The file appears only once
// it has been verified, and never replaces anything.
func Save(ctx context.Context, s *client.Session, room string, seq uint64, progress func(Progress)) (path string, err error) {
	dir, err := downloadsDir()
	if err != nil {
		return "", err
	}
	spool, err := atomicfile.NewSpool(dir)
	if err != nil {
		return "", err
	}
	defer spool.Close()
	file, err := Download(ctx, s, room, seq, spool, progress)
	if err != nil {
		return "", err
	}
	return createIn(dir, file.Name, io.NewSectionReader(spool, 0, file.Size))
}

// downloadsDir returns $XDG_DOWNLOAD_DIR, or else ~/Downloads. It creates the directory if necessary.
func downloadsDir() (string, error) {
	dir := os.Getenv("XDG_DOWNLOAD_DIR")
	if !filepath.IsAbs(dir) {
		home, err := os.UserHomeDir()
		if err != nil {
			return "", fmt.Errorf("cannot find the downloads directory: %w; set XDG_DOWNLOAD_DIR", err)
		}
		dir = filepath.Join(home, "Downloads")
	}
	return dir, os.MkdirAll(dir, 0o700)
}

// createIn writes content to a new, non-executable file in dir. If the name is taken, even by a dangling symbolic link,
// it adds a number.
func createIn(dir, name string, content io.Reader) (path string, err error) {
	name = SafeName(name)
	ext := filepath.Ext(name)
	for n := 1; ; n++ {
		if path = filepath.Join(dir, name); n > 1 {
			path = filepath.Join(dir, fmt.Sprintf("%s-%d%s", strings.TrimSuffix(name, ext), n, ext))
		}
		f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if errors.Is(err, fs.ErrExist) {
			continue
		}
		if err != nil {
			return "", err
		}
		_, err = io.Copy(f, content)
		if err = errors.Join(err, f.Close()); err != nil {
			return "", errors.Join(err, os.Remove(path))
		}
		return path, nil
	}
}

// SafeName returns a name under which a received file can be saved: a single path element that is neither hidden nor
// mistaken for a command-line option.
func SafeName(name string) string {
	if comms.CheckFileName(name) != nil {
		return "file"
	}
	if runtime.GOOS == "windows" {
		name = strings.NewReplacer(":", "_", "*", "_", "?", "_", `"`, "_", "<", "_", ">", "_", "|", "_").Replace(name)
	}
	name = cmp.Or(strings.Trim(strings.TrimLeft(name, ".- "), ". "), "file")
	if !filepath.IsLocal(name) { // a device name on Windows, such as NUL
		return "file-" + name
	}
	return name
}

// IsViewable reports whether a file is a picture, a recording or a PDF, which a desktop displays and never runs. Its
// extension and its content must agree, because desktops choose the program by either.
func IsViewable(path string) bool {
	want := map[string]string{
		".png": "image/png", ".jpg": "image/jpeg", ".jpeg": "image/jpeg", ".gif": "image/gif", ".webp": "image/webp",
		".mp4": "video/mp4", ".webm": "video/webm", ".mp3": "audio/mpeg", ".ogg": "application/ogg", ".wav": "audio/wave",
		".pdf": "application/pdf",
	}[strings.ToLower(filepath.Ext(path))]
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	start, err := io.ReadAll(io.LimitReader(f, 512))
	return err == nil && http.DetectContentType(start) == want
}
