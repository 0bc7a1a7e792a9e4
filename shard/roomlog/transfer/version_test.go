package transfer

import (
	"bytes"
	"fmt"
	"testing"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
	"positivity-exchange/shard/roomlog/memlog"
)

// The version carries settings, such as the access default. A non-empty log keeps its version.
func TestImportSetsLogVersionFromExport(t *testing.T) {
	t.Parallel()
	url := natstest.Start(t, natstest.Config{}).URL()
	for _, exported := range []int{roomlog.VersionFirst, roomlog.VersionFacts, roomlog.VersionCuts, roomlog.Version4} {
		from := memlog.NewStore().Open()
		appendAsNewOwner(t, from, 5, roomlog.Record{Room: "go", Kind: roomlog.KindCreated})
		if err := from.SetVersion(t.Context(), exported); err != nil {
			t.Fatal(err)
		}
		var file bytes.Buffer
		if _, err := Export(t.Context(), from, &file, options); err != nil {
			t.Fatal(err)
		}
		older, used := memlog.NewStore().Open(), memlog.NewStore().Open()
		if err := older.SetVersion(t.Context(), roomlog.VersionFirst); err != nil {
			t.Fatal(err)
		}
		appendAsNewOwner(t, used, partitions-1, roomlog.Record{Room: "tea", Kind: roomlog.KindCreated})
		for name, c := range map[string]struct {
			to   roomlog.Log
			want int
		}{
			"SQLite":         {openSQLite(t, t.TempDir()), exported},
			"JetStream":      {openJetStream(t, url, fmt.Sprint("v", exported)), exported},
			"an earlier log": {older, exported},
			"a used log":     {used, roomlog.Version4},
		} {
			_, err := Import(t.Context(), c.to, bytes.NewReader(file.Bytes()), options)
			version, versionErr := c.to.Version(t.Context())
			if (err != nil) != (name == "a used log") || versionErr != nil || version != c.want {
				t.Errorf("an export of version %d into %s: version %d, %v, and %v; want %d", exported, name, version, versionErr, err, c.want)
			}
		}
	}
}
