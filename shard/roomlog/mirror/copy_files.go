package mirror

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"

	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/shard/roomlog"
)

// copyFiles copies the files that users have attached since the previous call. Files that are deleted after they were
// copied stay in the target until its shards remove them, like any file without a message.
func (m *Mirror) copyFiles(ctx context.Context) error {
	if m.files == nil {
		return nil
	}
	from := roomlog.Tiered(m.from.Log)
	if p, _, err := from.Embedded.Placement(ctx); err != nil || p.Target == filestore.TierEmbedded {
		// That move could take a file out of the bucket after the last pass.
		return cmp.Or(err, errors.New("the files are being moved out of S3: complete px files move embedded"))
	}
	if _, err := m.files.Copy(ctx); err != nil {
		return err
	}
	return from.HandOver(ctx, roomlog.Tiered(m.to))
}

// verifyingStore reads back each file that it stores.
type verifyingStore struct{ filestore.Store }

func (s verifyingStore) Put(ctx context.Context, key filestore.Key, size int64, content io.Reader) error {
	want, got := sha256.New(), sha256.New()
	if err := s.Store.Put(ctx, key, size, io.TeeReader(content, want)); err != nil {
		return err
	}
	if _, err := io.Copy(want, content); err != nil { // Put reads nothing if an earlier run has stored the file.
		return err
	}
	stored, err := s.Open(ctx, key)
	if err == nil {
		_, err = io.Copy(got, stored)
		err = errors.Join(err, stored.Close())
	}
	if err != nil {
		return fmt.Errorf("cannot read the copied file to verify it: %v", err) // Not wrapped, because a Copier skips files after ErrNotFound.
	}
	if !bytes.Equal(got.Sum(nil), want.Sum(nil)) {
		return errors.Join(errors.New("the copied file is damaged: its hash differs from the original file's hash"), s.Delete(ctx, key))
	}
	return nil
}
