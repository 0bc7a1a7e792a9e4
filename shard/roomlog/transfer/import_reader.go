package transfer

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"positivity-exchange/resources/textfile"
)

// newImportReader returns a reader of an export as a user may have saved it: in any Unicode encoding, and without the
// final newline.
func newImportReader(r io.Reader) *lineReader {
	return newLineReader(io.MultiReader(textfile.NewLenientReader(r), strings.NewReader("\n")))
}

// CheckStart returns an error unless r begins like an export that has something to import. Call it before creating
// storage, which is unusable until an import has finished. The returned reader provides all of r.
func CheckStart(r io.Reader, partitions int) (io.Reader, error) {
	var start bytes.Buffer
	in := newImportReader(io.TeeReader(r, &start))
	if _, err := in.readHeader(partitions); err != nil {
		return nil, err
	}
	line, err := in.next()
	switch line.(type) {
	case *header, *recordLine, *endLine:
		err = errors.New("the export is damaged: no room follows its header")
	}
	if err != nil {
		return nil, fmt.Errorf("%w; nothing was imported", err)
	}
	return io.MultiReader(&start, r), nil
}
