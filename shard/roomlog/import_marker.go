package roomlog

import "errors"

// Importing is a marker that is added to a log's storage format version number while an import is in progress. The
// log may be missing rooms until the import ends, so no server opens it. Programs that predate this marker reject the
// log as too new.
const Importing = 1000

// ErrImporting is returned when opening a log whose import has not finished.
var ErrImporting = errors.New("an import is incomplete, so rooms may be missing: repeat the import, or keep the partial data with px import --keep-partial")

// OpenVersion returns a stored version without the Importing marker. If the marker is present and the caller is not
// importing, it returns ErrImporting.
func OpenVersion(version int, forImport bool) (int, error) {
	if version < Importing {
		return version, nil
	}
	if !forImport {
		return 0, ErrImporting
	}
	return version - Importing, nil
}

// NewVersion returns the version for a newly created log. An import changes it to that of the export.
func NewVersion(forImport bool) int {
	if forImport {
		return VersionFacts + Importing
	}
	return Version4
}
