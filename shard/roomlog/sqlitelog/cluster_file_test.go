package sqlitelog

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testdamage"
)

func TestDamagedClusterFileIsNeverRead(t *testing.T) {
	path := filepath.Join(t.TempDir(), "cluster.json")
	want := clusterFile{Identity: "0123abcd", Schema: Schema, Cluster: "px", Partitions: 256, Uploads: true}
	if err := want.write(path, os.Rename); err != nil {
		t.Fatal(err)
	}
	saved, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, damaged := range testdamage.Copies(saved) {
		if err := os.WriteFile(path, damaged, 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := readCluster(path)
		isRight := err == nil && got == want
		isReported := err != nil && strings.Contains(err.Error(), "cluster.json is damaged")
		if !isRight && !isReported {
			t.Fatalf("%s: got %+v, %v", damaged, got, err)
		}
	}
}
