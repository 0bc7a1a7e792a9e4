package top

import (
	"context"
	"strings"
	"testing"

	"positivity-exchange/comms"
)

func TestPrintKeepsReleasedWords(t *testing.T) {
	v, _ := badDay(160, 50)
	fetch := func(context.Context, comms.Focus) (comms.StatusReport, error) { return v.report, nil }
	var out strings.Builder
	if err := Print(t.Context(), Options{Fetch: fetch}, &out, 160); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{" PEOPLE ", "\nWHAT DOES NOT WORK\n", "too fast: ci", "or · if unused\n·", " STATE    OWNED "} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is missing from\n%s", want, &out)
		}
	}
}
