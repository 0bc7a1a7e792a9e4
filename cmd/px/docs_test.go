package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/resources/docs"
)

// root is the repository root, relative to this package.
const root = "../.."

// isForeign reports whether entry is a directory that Git or npm manages.
func isForeign(entry fs.DirEntry) bool {
	return entry.IsDir() && (entry.Name() == ".git" || entry.Name() == "node_modules")
}

// pages returns the text of every Markdown file, by path.
func pages(t *testing.T) map[string]string {
	t.Helper()
	texts := map[string]string{}
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && isForeign(entry) {
			return fs.SkipDir
		}
		if err != nil || filepath.Ext(path) != ".md" {
			return err
		}
		text, err := os.ReadFile(path)
		texts[path] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return texts
}

// anchors returns the link anchors of a page's headings.
func anchors(page string) map[string]bool {
	names := map[string]bool{"": true}
	for _, heading := range regexp.MustCompile(`(?m)^#+ (.*)$`).FindAllStringSubmatch(codeBlock.ReplaceAllString(page, ""), -1) {
		names[docs.Anchor(heading[1])] = true
	}
	return names
}

// pageAnchors returns the anchors of every Markdown file, by path.
func pageAnchors(t *testing.T) map[string]map[string]bool {
	t.Helper()
	all := map[string]map[string]bool{}
	for path, text := range pages(t) {
		all[path] = anchors(text)
	}
	return all
}

// TestDocLinksResolve covers links to files and to headings.
func TestDocLinksResolve(t *testing.T) {
	t.Parallel()
	texts, headings := pages(t), pageAnchors(t)
	for path, text := range texts {
		for _, link := range regexp.MustCompile(`\]\(([^)\s]+)\)`).FindAllStringSubmatch(text, -1) {
			file, heading, _ := strings.Cut(link[1], "#")
			to := path
			if strings.Contains(file, "://") {
				continue
			} else if file != "" {
				to = filepath.Join(filepath.Dir(path), file)
			}
			if _, err := os.Stat(to); err != nil || heading != "" && !headings[to][heading] {
				t.Errorf("%s: there is no %s", path, link[1])
			}
		}
	}
}

// TestReferencesToTheManualResolve covers help texts, messages, comments, alert rules, the dashboard, the packages'
// files and scripts. They refer to a page as "px help TOPIC", as "TOPIC.md#anchor", or by its path.
func TestReferencesToTheManualResolve(t *testing.T) {
	t.Parallel()
	app, headings, found := newApp(), pageAnchors(t), 0
	byTopic := regexp.MustCompile(`(?:[Ss]ee|and|\(|: ) ?px help ([a-z][a-z-]+)`)
	byFile := regexp.MustCompile(`([\w/-]+/[\w-]+\.md)(?:#([\w-]+))?|([\w-]+\.md)#([\w-]+)`)
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			if err == nil && (isForeign(entry) || entry.Name() == "testdata") {
				return fs.SkipDir
			}
			return err
		}
		if !slices.Contains([]string{".go", ".yml", ".yaml", ".json", ".conf", ".service", ""}, filepath.Ext(path)) || strings.HasSuffix(path, "_test.go") {
			return nil
		}
		text, err := os.ReadFile(path)
		if slices.Contains(text, 0) { // a binary, such as the px that the README builds
			return err
		}
		for line := range strings.Lines(string(text)) {
			if !strings.Contains(line, "px help ") && !strings.Contains(line, ".md") {
				continue
			}
			for _, m := range byTopic.FindAllStringSubmatch(line, -1) {
				found++
				if _, err := helpText(app, m[1:]); err != nil {
					t.Errorf("%s: %v", path, err)
				}
			}
			for _, m := range byFile.FindAllStringSubmatch(line, -1) {
				page, anchor := filepath.Join(root, m[1]), m[2]
				if m[3] != "" {
					page, anchor = filepath.Join(root, "resources", "docs", m[3]), m[4]
				} else if top, _, _ := strings.Cut(m[1], "/"); !slices.Contains([]string{"cmd", "comms", "resources", "client", "shard"}, top) {
					continue // The path is not relative to the repository.
				}
				if found++; !headings[page][anchor] {
					t.Errorf("%s: there is no %s", path, m[0])
				}
			}
		}
		return err
	})
	if err != nil || found < 40 {
		t.Errorf("found %d references, %v", found, err)
	}
}

func TestReadmeRepeatsTheBenchmarksFigures(t *testing.T) {
	texts := pages(t)
	readme, benchmarks := texts[filepath.Join(root, "README.md")], texts[filepath.Join(root, "resources/docs/benchmarks.md")]
	// figure returns the number that follows the first match of a pattern.
	figure := func(page, pattern string) string {
		match := regexp.MustCompile(pattern + `(\d[\d.]*) `).FindStringSubmatch(page)
		if match == nil {
			t.Fatalf("no figure follows %q", pattern)
		}
		return match[1]
	}
	const nextCell = `[^|\n]*\| `
	const twoCells, threeCells = nextCell + nextCell, nextCell + nextCell + nextCell
	const core, replicated = `(?s:Versus NATS core.*?)\| `, `(?s:## Three machines compared.*?)\| `
	for _, c := range []struct{ inReadme, inBenchmarks string }{
		{"1 room of 1,000 users" + nextCell, "`fanout`:" + twoCells},
		{"24 rooms of 100 users" + nextCell, "`rooms`:" + twoCells},
		{"24 rooms of 5 users" + nextCell, "`small`:" + twoCells},
		{"1 room of 1,000 users" + twoCells, core + "`fanout`" + twoCells},
		{"24 rooms of 100 users" + twoCells, core + "`rooms`" + twoCells},
		{"24 rooms of 5 users" + twoCells, core + "`small`" + twoCells},
		{"24 rooms of 100 users" + threeCells, replicated + "`rooms`" + twoCells},
		{"24 rooms of 5 users" + threeCells, replicated + "`small`" + twoCells},
		{`rooms pause for \[at most `, "when its shard is killed" + nextCell},
	} {
		if got, want := figure(readme, c.inReadme), figure(benchmarks, c.inBenchmarks); got != want {
			t.Errorf("after %q, the README has %s; benchmarks.md has %s", c.inReadme, got, want)
		}
	}
}
