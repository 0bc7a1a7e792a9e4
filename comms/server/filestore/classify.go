package filestore

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// S3 reports a damaged or archived object like an outage. A job on many files must continue after the first, and stop
// after the second. The claim shows which it is, because that object always exists.

// ErrUnreadable means that the bucket works, but fails to return one object.
var ErrUnreadable = errors.New("the S3 bucket cannot read the file")

// Classify calls read, which reads one file of a store, and decides whether a failure concerns only that file. The
// result is then ErrNotFound, ErrDamaged or ErrUnreadable, and a bulk job continues. It is ErrBucket if the claim is
// unreadable too, so that all other files would fail as well.
func Classify(ctx context.Context, store Store, read func() error) (err error) {
	for range 2 { // An outage may have ended just before the claim was read.
		err = read()
		isDoubtful := errors.Is(err, ErrBucket) || errors.Is(err, ErrDamaged)
		if !isDoubtful {
			return err
		}
		var outage error
		switch store := store.(type) {
		case *Tiered:
			outage = store.checkFolder(ctx)
		case Folder:
			_, outage = store.Claim(ctx)
		default:
			return err
		}
		if errors.Is(outage, ErrNotFound) { // The bucket works, but another cluster's folder lacks its claim.
			continue
		}
		if outage != nil {
			return outage
		}
	}
	if errors.Is(err, ErrDamaged) {
		return err
	}
	return fmt.Errorf("%w%s", ErrUnreadable, strings.TrimPrefix(err.Error(), ErrBucket.Error()))
}

// IsFileFault reports whether a result of Classify concerns only one file.
func IsFileFault(err error) bool {
	return errors.Is(err, ErrNotFound) || errors.Is(err, ErrDamaged) || errors.Is(err, ErrUnreadable)
}
