package filestore_test

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/comms/server/filestore/filestoretest"
)

// dirBucket is a Bucket and a Folder without sockets, so that tests can use virtual time.
type dirBucket struct{ filestore.Dir }

func (b dirBucket) Folder(name string) filestore.Folder {
	return dirBucket{filestore.Dir{Path: filepath.Join(b.Path, name)}}
}

func (b dirBucket) Folders(context.Context) ([]string, error) { return nil, errors.ErrUnsupported }

func (b dirBucket) Claim(context.Context) (string, error) {
	claim, err := os.ReadFile(b.Path + ".claim")
	if errors.Is(err, os.ErrNotExist) {
		err = filestore.ErrNotFound
	}
	return string(claim), err
}

func (b dirBucket) SetClaim(_ context.Context, claim string) error {
	return os.WriteFile(b.Path+".claim", []byte(claim), 0o600)
}

func expect(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func newTiered(t *testing.T) *filestore.Tiered {
	return &filestore.Tiered{
		Embedded: filestore.Dir{Path: t.TempDir()}, Bucket: dirBucket{filestore.Dir{Path: t.TempDir()}},
		Identity: func() string { return "production" },
	}
}

func cloneOf(t *testing.T, original *filestore.Tiered, identity string) *filestore.Tiered {
	dir := filestore.Dir{Path: t.TempDir()}
	expect(t, os.CopyFS(dir.Path, os.DirFS(original.Embedded.(filestore.Dir).Path)), nil)
	return &filestore.Tiered{Embedded: dir, Bucket: original.Bucket, Place: dir.Path, Identity: func() string { return identity }}
}

func beginMove(t *testing.T, s *filestore.Tiered, target filestore.Tier) *filestore.Move {
	t.Helper()
	move, err := s.BeginMove(t.Context(), target, func() {})
	expect(t, err, nil)
	return move
}

func upload(t *testing.T, s filestore.Store) filestore.Key {
	t.Helper()
	key := filestore.KeyOf("go", "ada", "1", "")
	expect(t, s.Put(t.Context(), key, 5, strings.NewReader("hello")), nil)
	return key
}

func TestTieredKeepsTheContract(t *testing.T) {
	filestoretest.Run(t, newTiered(t))
	filestoretest.RunPlacement(t, newTiered(t).Embedded)
}

func TestWrongBucketDoesNotLookLikeLostFiles(t *testing.T) {
	s := newTiered(t)
	beginMove(t, s, filestore.TierS3)
	key := upload(t, s)
	s.Bucket = newTiered(t).Bucket
	_, err := s.Open(t.Context(), key)
	expect(t, err, filestore.ErrNoFolder)
	expect(t, s.TakeClaim(t.Context()), filestore.ErrNoFolder)
}

func TestLostFolderIsNotBlamedOnTheURL(t *testing.T) {
	s := newTiered(t)
	beginMove(t, s, filestore.TierS3)
	key := upload(t, s)
	restarted := cloneOf(t, s, "production")
	expect(t, os.RemoveAll(s.Bucket.(dirBucket).Path), nil)
	for process, mayBlameURL := range map[*filestore.Tiered]bool{s: false, restarted: true} {
		_, err := process.Open(t.Context(), key)
		expect(t, err, filestore.ErrNoFolder)
		if !strings.Contains(err.Error(), "deleted") || strings.Contains(err.Error(), "--s3-url") != mayBlameURL {
			t.Errorf("got %q; want the deletion as a cause, and --s3-url as another: %t", err, mayBlameURL)
		}
	}
}

func TestCloneDeletesNothingUntilItTakesTheClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, production := t.Context(), newTiered(t)
		beginMove(t, production, filestore.TierS3)
		clone, key := cloneOf(t, production, "production"), upload(t, production)
		expect(t, cloneOf(t, production, "copy").Delete(ctx, key), filestore.ErrStaleClaim)
		for range 40 {
			if clone.KeepClaim(ctx) == nil || clone.Delete(ctx, key) == nil {
				t.Fatal("the clone has used the claim")
			}
			expect(t, production.KeepClaim(ctx), nil)
			time.Sleep(filestore.ClaimInterval)
		}
		_, err := clone.BeginMove(ctx, filestore.TierEmbedded, func() {})
		expect(t, err, filestore.ErrStaleClaim)
		expect(t, clone.TakeClaim(ctx), nil)
		expect(t, production.Delete(ctx, key), filestore.ErrStaleClaim)
		expect(t, clone.Delete(ctx, key), nil)
	})
}

// restarted returns a new process on the same storage.
func restarted(s *filestore.Tiered, place string) *filestore.Tiered {
	return &filestore.Tiered{Embedded: s.Embedded, Bucket: s.Bucket, Identity: s.Identity, Place: place}
}

// keepClaims runs processes for longer than their probation, and returns the last result.
func keepClaims(t *testing.T, processes ...*filestore.Tiered) (err error) {
	for range 6 {
		for _, s := range processes {
			err = s.KeepClaim(t.Context())
		}
		time.Sleep(filestore.ClaimInterval)
	}
	return err
}

func TestCloneOfAStoppedClusterDeletesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, production := t.Context(), newTiered(t)
		beginMove(t, production, filestore.TierS3)
		clone, key := cloneOf(t, production, "production"), upload(t, production)
		for _, place := range []string{"first boot", "first boot", "second boot"} {
			clone = restarted(clone, place)
			expect(t, keepClaims(t, clone), nil)
			expect(t, clone.Delete(ctx, key), filestore.ErrPossibleClone)
		}
		production = restarted(production, "rebooted")
		expect(t, keepClaims(t, clone, production), filestore.ErrStaleClaim)
		time.Sleep(24 * time.Hour)
		expect(t, clone.Delete(ctx, key), filestore.ErrStaleClaim)
		expect(t, production.TakeClaim(ctx), nil)
		expect(t, keepClaims(t, production, clone), filestore.ErrStaleClaim)
		expect(t, production.Delete(ctx, key), nil)
	})
}

func TestOnlyARebootOfAllMachinesPostponesDeletions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, first := t.Context(), newTiered(t)
		beginMove(t, first, filestore.TierS3)
		outdated := cloneOf(t, first, "production")
		expect(t, keepClaims(t, first, restarted(first, "replacement")), nil)
		s := restarted(first, "replacement")
		expect(t, keepClaims(t, s), nil)
		expect(t, s.Delete(ctx, upload(t, s)), nil)
		s = restarted(s, "rebooted")
		expect(t, keepClaims(t, outdated, s), nil)
		expect(t, s.Delete(ctx, upload(t, s)), filestore.ErrPossibleClone)
		time.Sleep(12 * time.Hour)
		expect(t, s.Delete(ctx, upload(t, s)), nil)
	})
}

func TestMigratedStorageKeepsTheClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		before := newTiered(t)
		after := cloneOf(t, before, "replicated")
		after.Place = before.Place
		beginMove(t, before, filestore.TierS3)
		key := upload(t, before)
		expect(t, before.HandOver(t.Context(), after), nil)
		expect(t, after.Delete(t.Context(), key), filestore.ErrClaimPending)
		time.Sleep(time.Minute)
		expect(t, after.Delete(t.Context(), key), nil)
	})
}

func TestOppositeMovesLeaveOneCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, s := t.Context(), newTiered(t)
		key := upload(t, s)
		out := beginMove(t, s, filestore.TierS3)
		_, err := out.Copy(ctx, key, comms.File{Size: 5, SHA256: "another"})
		expect(t, err, filestore.ErrDamaged)
		_, err = out.Copy(ctx, key, comms.File{})
		expect(t, err, nil)
		back := beginMove(t, s, filestore.TierEmbedded)
		_, err = back.Copy(ctx, key, comms.File{})
		expect(t, err, nil)
		if out.Release(ctx, key) == nil || back.Finish(ctx) == nil {
			t.Fatal("a step succeeded that could lose the file")
		}
		expect(t, errors.Join(back.Release(ctx, key), back.Finish(ctx)), nil)
		s.Bucket = nil
		_, err = s.Stat(ctx, key)
		expect(t, err, nil)
	})
}

// interruption is an empty reader with a side effect.
type interruption func()

func (f interruption) Read([]byte) (int, error) {
	f()
	return 0, io.EOF
}

func TestUploadSurvivesThatTheBucketIsGivenUp(t *testing.T) {
	ctx, s, key := t.Context(), newTiered(t), filestore.KeyOf("go", "ada", "1", "")
	beginMove(t, s, filestore.TierS3)
	giveUp := interruption(func() { expect(t, s.Embedded.SetPlacement(ctx, filestore.Placement{}, 1), nil) })
	expect(t, s.Put(ctx, key, 5, io.MultiReader(giveUp, strings.NewReader("hello"))), nil)
	_, err := s.Stat(ctx, key)
	expect(t, err, nil)
}

func TestUsageExaminesEachFileOnce(t *testing.T) {
	dir := filestore.Dir{Path: t.TempDir(), Sizes: &filestore.SizeCache{}}
	key := upload(t, dir)
	for range 2 {
		if u, err := dir.Usage(t.Context()); u.Bytes != 5 {
			t.Errorf("Usage = %+v, %v; want 5 bytes", u, err)
		}
		expect(t, os.Truncate(filepath.Join(dir.Path, key.Room, key.Hash), 0), nil)
	}
}
