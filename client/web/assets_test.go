package web

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// In a cycle, the order of evaluation depends on which module is loaded first. Imports on first use count too.
func TestScriptsHaveNoImportCycle(t *testing.T) {
	imports := regexp.MustCompile(`(?m)(?:^import [^']*|\bimport\()'\./(.+?)'`)
	checked := map[string]bool{}
	var visit func(name string, importers []string)
	visit = func(name string, importers []string) {
		if slices.Contains(importers, name) {
			t.Fatalf("import cycle: %s → %s", strings.Join(importers, " → "), name)
		}
		if checked[name] {
			return
		}
		checked[name] = true
		source, err := os.ReadFile("static/" + name)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range imports.FindAllStringSubmatch(string(source), -1) {
			visit(found[1], append(importers, name))
		}
	}
	visit("px.js", nil)
}
