package transfer

import (
	"bytes"
	"errors"
	"testing"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// Wherever the input ends, the log cannot be opened for serving until the import is completed or aborted.
func TestIncompleteImportIsNotServed(t *testing.T) {
	t.Parallel()
	from := openSQLite(t, t.TempDir())
	fill(t, from, 600, 5)
	var export bytes.Buffer
	whole, err := Export(t.Context(), from, &export, options)
	if err != nil {
		t.Fatal(err)
	}
	url := natstest.Start(t, natstest.Config{}).URL()
	for name, open := range map[string]func(place string, imports bool) (roomlog.Log, error){
		"SQLite": func(dir string, imports bool) (roomlog.Log, error) {
			return sqlitelog.Open(dir, sqlitelog.Options{Imports: imports})
		},
		"JetStream": func(dir string, imports bool) (roomlog.Log, error) {
			cluster := "px" + dir[len(dir)-3:]
			return jetstreamlog.Open(jetstreamlog.Options{
				Sync: roomlog.SyncNormal,
				URL:  url, Cluster: cluster, Partitions: partitions, Imports: imports,
				TimeoutFactor: natstest.TimeoutFactor,
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for cut, withoutRest := range map[int]bool{0: false, export.Len() / 3: true, export.Len() / 2: false} {
				place := t.TempDir()
				log, err := open(place, true)
				if err != nil {
					t.Fatal(err)
				}
				if _, err := Import(t.Context(), log, bytes.NewReader(export.Bytes()[:cut]), options); !errors.Is(err, errEndsEarly) {
					t.Errorf("the first %d bytes are imported: %v", cut, err)
				}
				if _, err := open(place, false); !errors.Is(err, roomlog.ErrImporting) {
					t.Errorf("%d bytes are served: %v", cut, err)
				}
				var got Summary
				if withoutRest {
					got, err = AbortImport(t.Context(), log, options)
				} else {
					got, err = Import(t.Context(), log, bytes.NewReader(export.Bytes()), options)
				}
				if err != nil || (got == whole) == withoutRest {
					t.Errorf("%d bytes, without the rest %t: %s of %s, %v", cut, withoutRest, got, whole, err)
				}
				served, err := open(place, false)
				if err != nil {
					t.Fatal(err)
				}
				if stored, err := Export(t.Context(), served, &bytes.Buffer{}, options); err != nil || stored != got {
					t.Errorf("%d bytes, without the rest %t: it has %s, want %s, %v", cut, withoutRest, stored, got, err)
				}
				for p := range options.Partitions {
					if o, err := served.Owner(t.Context(), p); err != nil || !o.Released || o.Epoch < 1e12 {
						t.Fatalf("partition %d was left as %+v, %v", p, o, err)
					}
				}
				if _, err := AbortImport(t.Context(), served, options); err == nil {
					t.Error("AbortImport succeeded after the import had finished")
				}
				if err := errors.Join(served.Close(), log.Close()); err != nil {
					t.Error(err)
				}
			}
		})
	}
}
