package store

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testdamage"
)

// checkDamagedCopies requires read to find the right content, or to name the file, however the file is damaged. It must
// also accept earlier, the same content as written by an earlier release.
func checkDamagedCopies(t *testing.T, path, earlier string, read func() (isRight bool, err error)) {
	t.Helper()
	saved, err := os.ReadFile(path)
	check(t, err)
	for _, content := range testdamage.Copies(saved) {
		check(t, os.WriteFile(path, content, 0o600))
		isRight, err := read()
		isReported := err != nil && strings.Contains(err.Error(), path)
		if !isRight && !isReported {
			t.Fatalf("%q was misread: %v", content, err)
		}
	}
	for _, content := range []string{string(saved), earlier} {
		check(t, os.WriteFile(path, []byte(content), 0o600))
		if isRight, err := read(); !isRight || err != nil {
			t.Errorf("the intact %q was misread: %v", content, err)
		}
	}
}

func TestDamagedInventoryIsIgnored(t *testing.T) {
	dir := t.TempDir()
	want := inventory{Stopped: true, Streams: map[string]fileSizes{testStream: {"1.blk": 1234}}}
	check(t, want.save(dir))
	earlier := `{"stopped":true,"streams":{"rooms":{"1.blk":1234}}}`
	checkDamagedCopies(t, filepath.Join(dir, inventoryFile), earlier, func() (bool, error) {
		got, err := loadInventory(dir)
		if err != nil && len(got.Streams) > 0 {
			t.Fatalf("got %+v with the error %v, want an empty inventory", got, err)
		}
		return reflect.DeepEqual(got, want), err
	})
}

func TestDamagedPositionsAreIgnored(t *testing.T) {
	dir := t.TempDir()
	want := map[string]position{metaGroup: {Term: 2, Committed: 34, Logged: 35}}
	check(t, saveJSON(dir, positionsFile, positions{Groups: want}))
	saved, err := os.ReadFile(filepath.Join(dir, positionsFile))
	check(t, err)
	checkDamagedCopies(t, filepath.Join(dir, positionsFile), string(saved), func() (bool, error) {
		got, err := loadPositions(dir)
		return reflect.DeepEqual(got, want), err
	})
}

func TestDamagedListOfForksLosesNoStream(t *testing.T) {
	dir := t.TempDir()
	check(t, os.Mkdir(filepath.Join(dir, subdirectory), 0o700))
	check(t, MarkForked(dir, "PX_1"))
	check(t, MarkForked(dir, "PX_2"))
	checkDamagedCopies(t, filepath.Join(dir, subdirectory, forkedFile), "PX_1\nPX_2\n", func() (bool, error) {
		got, err := Forked(dir)
		return slices.Equal(got, []string{"PX_1", "PX_2"}), err
	})
}
