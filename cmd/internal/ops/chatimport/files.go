package chatimport

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"
	"unicode"

	"positivity-exchange/cmd/internal/ops/chatimport/source"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/resources/textfile"
	"positivity-exchange/shard/roomlog"
)

// missingFile is the reason why a file cannot be imported. Other errors stop the import, because a later import does not
// add files to messages.
type missingFile string

func (m missingFile) Error() string { return string(m) }

const (
	fileTooLarge     missingFile = "files larger than the server's limit (see px file-limit)"
	fileEmpty        missingFile = "empty files"
	fileAbsent       missingFile = "files that the export does not include"
	fileNeedsFlag    missingFile = "files that the export only links to (see --download)"
	fileWrongSize    missingFile = "files with another size than the export declares, such as sign-in pages"
	fileForeign      missingFile = "files that link or redirect to another server than files.slack.com"
	fileUnobtainable missingFile = "files that Slack refuses to serve; the export's token may have been revoked"
)

// filePiece stores a file and returns its message, or a message that names the missing file. A dry run stores nothing.
func (c *converter) filePiece(ctx context.Context, f source.File, author, id string) (piece, error) {
	file := comms.File{Name: cleanFileName(f.Name)}
	content, err := c.readFile(ctx, f)
	if reason, ok := errors.AsType[missingFile](err); ok {
		c.room.counts.MissingFiles++
		c.room.counts.omit(string(reason), 1)
		return piece{id: id, text: missingFilePrefix + file.Name}, nil
	}
	if err != nil {
		return piece{}, fmt.Errorf("file %q: %w", file.Name, err)
	}
	sum := sha256.Sum256(content)
	file.Size, file.SHA256 = int64(len(content)), hex.EncodeToString(sum[:])
	if c.batch.out != nil {
		key := filestore.KeyOf(c.room.name, author, id, file.SHA256)
		if err := roomlog.Files(c.cluster.log).Put(ctx, key, file.Size, bytes.NewReader(content)); err != nil {
			return piece{}, fmt.Errorf("cannot store the file %q: %w", file.Name, err)
		}
	}
	c.room.counts.Files++
	c.room.counts.FileBytes += file.Size
	return piece{id: id, text: file.Content(), fields: file.Fields()}, nil
}

// readFile returns a file's content from the export, or else from Slack. The check reads it too, so that a damaged
// archive is found before the first write.
func (c *converter) readFile(ctx context.Context, f source.File) (content []byte, err error) {
	limit := c.cluster.accounts.ServerInfo("").FileSizeLimit()
	switch {
	case f.Size > limit || f.Size == 0 && c.archive.Size(f.Path) > limit:
		return nil, fileTooLarge
	case f.Path != "":
		content, err = readAtMost(func() (io.ReadCloser, error) { return c.archive.OpenFile(f.Path) }, f.Size, limit)
	case f.URL != "":
		err = fileNeedsFlag
	default:
		err = fileAbsent
	}
	if _, isMissing := errors.AsType[missingFile](err); isMissing && f.URL != "" && c.opts.Downloads != nil {
		return c.opts.Downloads.get(ctx, f, limit)
	}
	return content, err
}

// readAtMost reads a file, and checks it against the limit and the declared size, if that is not 0.
func readAtMost(open func() (io.ReadCloser, error), declared, limit int64) ([]byte, error) {
	r, err := open()
	if err != nil {
		return nil, err
	}
	defer r.Close()
	content := bytes.NewBuffer(make([]byte, 0, max(declared, 0)+bytes.MinRead))
	switch size, err := content.ReadFrom(io.LimitReader(r, limit+1)); {
	case err != nil:
		return nil, err
	case size > limit:
		return nil, fileTooLarge
	case declared != 0 && size != declared:
		return nil, fileWrongSize
	case size == 0:
		return nil, fileEmpty
	}
	return content.Bytes(), nil
}

// cleanFileName returns a name that comms.CheckFileName accepts. A shortened name keeps its extension.
func cleanFileName(name string) string {
	name = strings.TrimSpace(strings.Map(func(r rune) rune {
		if r == '/' || r == '\\' || unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp) {
			return '_'
		}
		return r
	}, name))
	extension := path.Ext(name)
	if len(extension) > 20 {
		extension = ""
	}
	name = textfile.Shorten(strings.TrimSuffix(name, extension), comms.MaxFileName-len(extension), "…") + extension
	if comms.CheckFileName(name) != nil {
		return "file"
	}
	return name
}
