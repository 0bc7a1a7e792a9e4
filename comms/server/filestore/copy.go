package filestore

import (
	"context"
	"errors"
	"fmt"
)

// Summary counts files.
type Summary struct {
	Files int
	Bytes int64
}

// Copier copies files from one Store to another while the source is in use.
type Copier struct {
	// Include selects the files to copy; nil selects all.
	Include func(Key) (bool, error)

	dst, src Store
	copied   map[Key]bool
	total    Summary
}

// NewCopier returns a Copier from src to dst.
func NewCopier(dst, src Store) *Copier { return &Copier{dst: dst, src: src, copied: map[Key]bool{}} }

// Copy copies all complete files, and returns the total of all calls so far. A file that the destination already has
// is not read again, but gets a new Info.Uploaded, by which old backups can be pruned. Later calls handle only the
// files that are new, so they are fast.
func (c *Copier) Copy(ctx context.Context) (Summary, error) {
	keys, err := c.src.List(ctx, "")
	if err != nil {
		return c.total, fmt.Errorf("cannot list the files: %w", err)
	}
	var failures error
	for _, key := range keys {
		if err := ctx.Err(); err != nil {
			return c.total, err
		}
		err := Classify(ctx, c.src, func() error { return c.copyFile(ctx, key) })
		if err == nil || errors.Is(err, ErrNotFound) { // The file is still being uploaded, or was deleted meanwhile.
			continue
		}
		failures = errors.Join(failures, fmt.Errorf("cannot copy file %s: %w", key.Hash, err))
		if !errors.Is(err, ErrUnreadable) {
			break
		}
	}
	return c.total, failures
}

func (c *Copier) copyFile(ctx context.Context, key Key) error {
	if c.copied[key] {
		return nil
	}
	if c.Include != nil {
		if included, err := c.Include(key); !included {
			return err
		}
	}
	info, err := c.src.Stat(ctx, key)
	if err != nil || !info.Complete {
		return err
	}
	content, err := c.src.Open(ctx, key)
	if err != nil {
		return err
	}
	defer content.Close()
	if err := c.dst.Put(ctx, key, info.Size, content); err != nil {
		return err
	}
	c.copied[key] = true
	c.total.Files++
	c.total.Bytes += info.Size
	return nil
}
