package filestore_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/comms/server/filestore/filestoretest"
)

func TestDirKeepsTheContract(t *testing.T) {
	t.Parallel()
	filestoretest.Run(t, filestore.Dir{Path: filepath.Join(t.TempDir(), "files"), Sizes: &filestore.SizeCache{}})
}

func TestCopierCopiesOnlyCompleteFilesAndEachOnce(t *testing.T) {
	t.Parallel()
	ctx, src, dst := t.Context(), filestore.Dir{Path: t.TempDir()}, filestore.Dir{Path: t.TempDir()}
	a, b, partial := filestore.KeyOf("a", "ada", "1", "x"), filestore.KeyOf("b", "ada", "1", "x"), filestore.KeyOf("b", "ada", "2", "x")
	if err := src.Put(ctx, partial, 9, strings.NewReader("half")); err == nil {
		t.Fatal("Put accepted short content")
	}
	if err := os.WriteFile(filepath.Join(src.Path, "b", "notes.txt"), []byte("not a stored file"), 0o600); err != nil {
		t.Fatal(err)
	}
	copier := filestore.NewCopier(dst, src)
	for i, key := range []filestore.Key{a, b} {
		if err := src.Put(ctx, key, 5, strings.NewReader("hello")); err != nil {
			t.Fatal(err)
		}
		if got, err := copier.Copy(ctx); err != nil || got != (filestore.Summary{Files: i + 1, Bytes: int64(5 * (i + 1))}) {
			t.Fatalf("pass %d: %+v, %v", i+1, got, err)
		}
	}
	if got, err := dst.List(ctx, ""); err != nil || !slices.Equal(got, []filestore.Key{a, b}) {
		t.Errorf("the copy has %v, %v; want %v", got, err, []filestore.Key{a, b})
	}
}
