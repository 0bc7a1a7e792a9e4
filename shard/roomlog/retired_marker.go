package roomlog

// Retired is a marker that is added to a log's storage format version number when its rooms move to other storage.
// Programs that predate the marker reject the log as too new, instead of serving outdated rooms. It is lower than
// Importing, for which they would advise to finish an import.
const Retired = 900

// WithoutRetired returns a stored version without the Retired marker, and whether it had the marker.
func WithoutRetired(stored int) (version int, retired bool) {
	if Retired <= stored && stored < Importing {
		return stored - Retired, true
	}
	return stored, false
}
