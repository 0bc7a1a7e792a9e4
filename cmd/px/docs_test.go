package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"
)

// root is the repository root, relative to this package.
const root = "../.."

// pages returns the text of every Markdown file, by path.
func pages(t *testing.T) map[string]string {
	t.Helper()
	texts := map[string]string{}
	err := filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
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
	for _, heading := range regexp.MustCompile(`(?m)^#+ (.*)$`).FindAllStringSubmatch(page, -1) {
		name := regexp.MustCompile(`[^\p{L}\p{N} _-]`).ReplaceAllString(strings.ToLower(heading[1]), "")
		names[strings.ReplaceAll(name, " ", "-")] = true
	}
	return names
}

// TestDocLinksResolve covers links to files and to headings.
func TestDocLinksResolve(t *testing.T) {
	t.Parallel()
	texts := pages(t)
	for path, text := range texts {
		for _, link := range regexp.MustCompile(`\]\(([^)\s]+)\)`).FindAllStringSubmatch(text, -1) {
			file, heading, _ := strings.Cut(link[1], "#")
			to := path
			if strings.Contains(file, "://") {
				continue
			} else if file != "" {
				to = filepath.Join(filepath.Dir(path), file)
			}
			if _, err := os.Stat(to); err != nil || !anchors(texts[to])[heading] {
				t.Errorf("%s: there is no %s", path, link[1])
			}
		}
	}
}

func TestConfigurationDocListsEveryCommand(t *testing.T) {
	t.Parallel()
	page := pages(t)[filepath.Join(root, "cmd", "CONFIGURATION.md")]
	for _, command := range newApp().Commands {
		if !command.Hidden && !regexp.MustCompile("`px "+command.Name+`\b`).MatchString(page) {
			t.Errorf("px %s is not on it", command.Name)
		}
	}
}

func TestDocumentedCommandsAndFlagsExist(t *testing.T) {
	t.Parallel()
	app, found := newApp(), 0
	for path, text := range pages(t) {
		for _, block := range regexp.MustCompile("(?s)```sh\n.*?```").FindAllString(text, -1) {
			for _, call := range regexp.MustCompile(`\bpx ([a-z]+)([^|#&;\n]*)`).FindAllStringSubmatch(block, -1) {
				found++
				command := app.Command(call[1])
				if command == nil {
					t.Errorf("%s: there is no px %s", path, call[1])
					continue
				}
				for _, flag := range regexp.MustCompile(` --([a-z-]+)`).FindAllStringSubmatch(call[2], -1) {
					if !slices.ContainsFunc(command.Flags, func(f cli.Flag) bool { return slices.Contains(f.Names(), flag[1]) }) {
						t.Errorf("%s: px %s has no --%s", path, call[1], flag[1])
					}
				}
			}
		}
	}
	if found < 30 {
		t.Errorf("the pages have only %d commands", found)
	}
}
