package filetransfer

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"unicode"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/atomicfile"
)

// Spool copies a stream to a temporary file, because an upload reads its content more than once. It stops one byte
// beyond the server's size limit, which Session.Upload then rejects.
func Spool(r io.Reader, server comms.ServerInfo) (*atomicfile.Spool, error) {
	spool, err := atomicfile.NewSpool("")
	if err != nil {
		return nil, fmt.Errorf("cannot create a temporary file: %w", err)
	}
	if _, err := io.Copy(spool, io.LimitReader(r, server.FileSizeLimit()+1)); err != nil {
		return nil, errors.Join(err, spool.Close())
	}
	return spool, nil
}

// UploadPaths uploads the files in the arguments of /upload, "PATH... [-- COMMENT]", and returns the records to post.
func UploadPaths(ctx context.Context, s *client.Session, room, args string, progress func(Progress)) (records []client.Pending, err error) {
	paths, comment := splitArguments(args)
	previous := ""
	for _, path := range paths {
		p, err := uploadPath(ctx, s, room, resolveTypedPath(path), progress)
		if err != nil {
			return nil, err
		}
		p.AfterFile, previous = previous, p.ID
		records = append(records, p)
	}
	if !comms.IsBlank(comment) {
		records = append(records, client.Pending{Room: room, Kind: comms.KindMessage, Content: comment, AfterFile: previous})
	}
	return records, nil
}

// typedPath matches one of several paths, as a terminal inserts them for dragged files.
var typedPath = regexp.MustCompile(`'(?:[^']|'\\'')*'|"[^"]*"|(?:\\.|\S)+`)

// splitArguments parses the arguments of /upload. A single path needs no quotes, whatever it contains.
func splitArguments(args string) (paths []string, comment string) {
	exists := func(typed string) bool {
		_, err := os.Lstat(resolveTypedPath(typed))
		return err == nil
	}
	if exists(args) {
		return []string{args}, ""
	}
	list := args
	for _, at := range typedPath.FindAllStringIndex(args, -1) {
		word := args[at[0]:at[1]]
		if word == "--" && paths != nil {
			list, comment = strings.TrimSpace(args[:at[0]]), args[at[1]:]
			break
		}
		paths = append(paths, word)
	}
	if exists(list) || !slices.ContainsFunc(paths, exists) {
		paths = []string{list}
	}
	return paths, strings.TrimSpace(comment)
}

// uploadPath uploads a regular file without the location at which it was recorded, and returns its record.
func uploadPath(ctx context.Context, s *client.Session, room, path string, progress func(Progress)) (client.Pending, error) {
	switch info, err := os.Stat(path); {
	case errors.Is(err, fs.ErrNotExist):
		return client.Pending{}, fmt.Errorf("%s does not exist", path)
	case err != nil:
		return client.Pending{}, err
	case !info.Mode().IsRegular(): // Opening a pipe could block forever.
		return client.Pending{}, fmt.Errorf("%s is not a regular file", path)
	}
	f, err := os.Open(path)
	if err != nil {
		return client.Pending{}, err
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, s.Server().FileSizeLimit()+1))
	if err != nil {
		return client.Pending{}, err
	}
	if err := s.Server().CheckFileSize(int64(len(content))); err != nil {
		return client.Pending{}, err
	}
	name, cleaned := filepath.Base(path), bytes.NewReader(withoutLocation(content))
	return s.Upload(ctx, client.Upload{Room: room, Name: name, Content: cleaned, Progress: func(done, total int64) {
		progress(Progress{Verb: "uploading", Name: name, Done: done, Total: total})
	}})
}

// resolveTypedPath expands ~, and removes the quotes or backslashes that terminals add to a dragged file's path, unless
// the path exists as typed.
func resolveTypedPath(typed string) string {
	if _, err := os.Lstat(typed); err == nil {
		return typed
	}
	path := typed
	if n := len(typed); n >= 2 && typed[0] == typed[n-1] && (typed[0] == '\'' || typed[0] == '"') {
		path = strings.ReplaceAll(typed[1:n-1], `'\''`, "'")
	} else if runtime.GOOS != "windows" {
		path = strings.ReplaceAll(typed, `\`, "") // A shared file's name has no backslash.
	}
	if rest, ok := strings.CutPrefix(path, "~/"); ok {
		if home, err := os.UserHomeDir(); err == nil {
			return filepath.Join(home, rest)
		}
	}
	return path
}

// CompletePath returns the paths that begin with a typed one, sorted. A directory ends with a slash. Hidden files require
// a typed dot.
func CompletePath(typed string) (paths []string) {
	dir, start := filepath.Split(typed)
	entries, _ := os.ReadDir(resolveTypedPath(cmp.Or(dir, "."))) // Uploading reports a wrong path.
	for _, entry := range entries {
		name := entry.Name()
		isHidden := start == "" && strings.HasPrefix(name, ".")
		if !strings.HasPrefix(name, start) || isHidden || strings.ContainsFunc(name, unicode.IsControl) {
			continue
		}
		if info, err := os.Stat(resolveTypedPath(dir + name)); err == nil && info.IsDir() { // Stat follows links.
			name += "/"
		}
		paths = append(paths, dir+name)
	}
	return paths
}
