package web

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// WebKit knows only the prefixed user-select. It also takes spaces from an emoji font that precedes the generic family.
func TestStylesSuitWebKit(t *testing.T) {
	a, err := loadAssets()
	if err != nil {
		t.Fatal(err)
	}
	styles := string(a.files["/px.css"].plain)
	if all, prefixed := strings.Count(styles, "user-select:"), strings.Count(styles, "-webkit-user-select:"); all != 2*prefixed {
		t.Errorf("%d rules have user-select, and %d its prefixed form", all-prefixed, prefixed)
	}
	if font := regexp.MustCompile(`(?m)^body .*font: [^;]*`).FindString(styles); !strings.HasSuffix(font, "sans-serif, var(--emoji)") {
		t.Errorf("the emoji fonts do not come last: %s", font)
	}
}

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

// Chromium restyles for all rules with :has() together. If one of them can select any element, each key restyles the
// whole page, with every row of the room list.
func TestRulesAfterHasNameTheirElements(t *testing.T) {
	a, err := loadAssets()
	if err != nil {
		t.Fatal(err)
	}
	selectsAnything := regexp.MustCompile(`:has\([^{,]*\)[^{,(]* (\*|:has\(|:not\()[^{]*`)
	if found := selectsAnything.FindAllString(string(a.files["/px.css"].plain), -1); found != nil {
		t.Errorf("these selectors need a class or an ID at their end: %q", found)
	}
}
