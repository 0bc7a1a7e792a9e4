package source

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"positivity-exchange/comms"
)

// Limits on an archive. The manual states them.
const (
	maxFolderDepth = 32
	maxDocument    = 16 << 30 // bytes in one JSON file
	maxExpansion   = 300      // size of a zip file's JSON files, relative to the zip file; real exports stay below 100
	smallArchive   = 32 << 20 // bytes of JSON up to which any expansion is accepted
)

// Archive is the set of files in an export. Their names are relative, use slashes, and are in Unicode form NFC. No name
// leads outside the export.
type Archive struct {
	// Access runs each later opening of a file, for a caller that changes its permissions after Open.
	Access func(open func() error) error

	files  map[string]archiveFile
	names  []string // sorted
	single string   // the name of the document, if the export was given as one file
	root   *os.Root // nil for a zip file
	zip    *os.File
}

type archiveFile struct {
	size   int64
	zipped *zip.File
	path   string // relative to Archive.root
}

// Open opens a zip file, a directory, or a JSON file along with the folder that holds its attachments.
func Open(name string) (*Archive, error) {
	a := &Archive{Access: func(open func() error) error { return open() }, files: map[string]archiveFile{}}
	if err := a.open(name); err != nil {
		return nil, errors.Join(err, a.Close())
	}
	a.names = slices.Sorted(maps.Keys(a.files))
	return a, nil
}

func (a *Archive) open(name string) error {
	name, err := filepath.EvalSymlinks(name)
	if err != nil {
		return err
	}
	info, err := os.Stat(name)
	switch {
	case err != nil:
		return err
	case info.IsDir():
		return a.openFolders(name, ".")
	case !info.Mode().IsRegular():
		return fmt.Errorf("%s is not a file or directory: save the export first", name)
	}
	if a.zip, err = os.Open(name); err != nil {
		return err
	}
	start := make([]byte, 2)
	if _, err := a.zip.ReadAt(start, 0); err == nil && bytes.Equal(start, []byte("PK")) {
		return a.openZip(info.Size())
	}
	base := filepath.Base(name)
	a.single = cleanName(base)
	return a.openFolders(filepath.Dir(name), base, base+discordFilesSuffix, mattermostFilesFolder)
}

// openFolders adds those of the given files and folders in dir that exist.
func (a *Archive) openFolders(dir string, names ...string) (err error) {
	if a.root, err = os.OpenRoot(dir); err != nil {
		return err
	}
	for _, name := range names {
		if _, err := a.root.Lstat(name); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err := a.walk(name); err != nil {
			return err
		}
	}
	return nil
}

// walk adds a file, or the files below a folder. Unlike fs.WalkDir, it accepts names that are not valid UTF-8.
func (a *Archive) walk(name string) error {
	info, err := a.root.Stat(name)
	switch {
	case err != nil && !isDocument(name) && path.Ext(name) != "":
		return nil // An attachment that is a broken link, or a link to the outside, counts as missing.
	case err != nil:
		return fmt.Errorf("cannot read the export: %w", err)
	case info.Mode().IsRegular():
		return a.add(name, archiveFile{size: info.Size(), path: name})
	case !info.IsDir():
		return nil
	case strings.Count(name, "/") >= maxFolderDepth:
		return errTooDeep
	}
	dir, err := a.root.Open(name)
	if err != nil {
		return err
	}
	children, err := dir.Readdirnames(0)
	if err := errors.Join(err, dir.Close()); err != nil {
		return err
	}
	for _, child := range children {
		if err := a.walk(path.Join(name, child)); err != nil {
			return err
		}
	}
	return nil
}

var errTooDeep = fmt.Errorf("the export's folders are nested more than %d levels deep", maxFolderDepth)

func (a *Archive) openZip(size int64) error {
	z, err := zip.NewReader(a.zip, size)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) { // No name is ever used as a path.
		return fmt.Errorf("%s is incomplete or damaged, so download it again: %w", a.zip.Name(), err)
	}
	var expanded int64
	for _, f := range z.File {
		const encrypted = 1
		switch {
		case strings.HasSuffix(f.Name, "/") || strings.HasSuffix(f.Name, `\`):
			continue
		case f.Flags&encrypted != 0:
			return fmt.Errorf("%s is protected by a password: unpack it, and import the folder", a.zip.Name())
		case f.Method != zip.Store && f.Method != zip.Deflate:
			return fmt.Errorf("%s uses an unsupported compression method: unpack it, and import the folder", a.zip.Name())
		}
		file := archiveFile{size: int64(min(f.UncompressedSize64, maxDocument+1)), zipped: f}
		if err := a.add(f.Name, file); err != nil {
			return err
		}
		if isDocument(f.Name) {
			expanded += file.size
		}
	}
	if expanded > smallArchive && expanded > maxExpansion*size {
		return fmt.Errorf("the JSON files in %s expand to %s, more than %d times the archive's size; if you trust the archive, "+
			"unpack it, and import the folder", a.zip.Name(), comms.FormatSize(expanded), maxExpansion)
	}
	return nil
}

// add adds a file, unless macOS created it for its metadata.
func (a *Archive) add(name string, f archiveFile) error {
	name = cleanName(name)
	_, repeated := a.files[name]
	switch {
	case strings.HasPrefix(path.Base(name), "._") || strings.Contains("/"+name, "/__MACOSX/"):
		return nil
	case strings.Count(name, "/") > maxFolderDepth:
		return errTooDeep
	case isDocument(name) && f.size > maxDocument:
		return fmt.Errorf("%q is larger than the limit of %s for one JSON file", name, comms.FormatSize(maxDocument))
	case isDocument(name) && repeated:
		return fmt.Errorf("the export has two files named %q: remove one", name)
	}
	a.files[name] = f
	return nil
}

// cleanName converts a name from any operating system to the form that Archive uses.
func cleanName(name string) string {
	return path.Clean(norm.NFC.String(strings.ReplaceAll(name, `\`, "/")))
}

func isDocument(name string) bool {
	return strings.EqualFold(path.Ext(name), ".json") || strings.EqualFold(path.Ext(name), ".jsonl")
}

// documents returns the names of the JSON files.
func (a *Archive) documents() []string {
	if a.single != "" {
		return []string{a.single}
	}
	return slices.DeleteFunc(slices.Clone(a.names), func(name string) bool { return !isDocument(name) })
}

// withSuffix returns the names that end in a lower-case suffix, in any case.
func (a *Archive) withSuffix(suffix string) (names []string) {
	for _, name := range a.names {
		if strings.HasSuffix(strings.ToLower(name), suffix) {
			names = append(names, name)
		}
	}
	return names
}

// firstWithPrefix returns the first name that begins with prefix, or "".
func (a *Archive) firstWithPrefix(prefix string) string {
	i, _ := slices.BinarySearch(a.names, prefix)
	if i < len(a.names) && strings.HasPrefix(a.names[i], prefix) {
		return a.names[i]
	}
	return ""
}

// find returns the first of the candidates that names a file, or "".
func (a *Archive) find(candidates ...string) string {
	for _, name := range candidates {
		if _, ok := a.files[cleanName(name)]; ok {
			return cleanName(name)
		}
	}
	return ""
}

// Size returns the size of a file in bytes.
func (a *Archive) Size(name string) int64 { return a.files[name].size }

// OpenFile opens a file of the archive.
func (a *Archive) OpenFile(name string) (content io.ReadCloser, err error) {
	f, ok := a.files[name]
	switch {
	case !ok:
		return nil, fmt.Errorf("the export has no file %q", name)
	case f.zipped != nil:
		return f.zipped.Open()
	}
	err = a.Access(func() (err error) {
		content, err = a.root.Open(f.path)
		return err
	})
	return content, err
}

// Close closes the archive.
func (a *Archive) Close() (err error) {
	if a.root != nil {
		err = a.root.Close()
	}
	if a.zip != nil {
		err = errors.Join(err, a.zip.Close())
	}
	return err
}
