package webd

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
)

var updateReference = flag.Bool("update", false, "rewrite the gateway's section of the generated metrics reference")

// TestReferencesAreCurrent checks the last section of the metrics reference. Package router generates the others.
func TestReferencesAreCurrent(t *testing.T) {
	const path, heading = "../../../../resources/docs/metrics.md", "\n## Web gateway\n"
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	want, _, _ := strings.Cut(string(page), heading)
	want += heading + "\nEach [web gateway](monitoring.md#web-gateway) serves only its own metrics.\n\n| Metric | Type | Description |\n|---|---|---|\n"
	for _, m := range New(Options{Certificate: NewACME("", "", "", nil, nil)}).metrics() {
		want += fmt.Sprintf("| `%s` | %s | %s |\n", m.name, m.kind, m.help)
	}
	if *updateReference {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if string(page) != want {
		t.Errorf("%s is out of date; run go generate ./resources/docs", path)
	}
}
