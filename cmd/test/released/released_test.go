package released

import (
	"flag"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const root = "../../.."

var update = flag.Bool("update", false, "rewrite testdata/exports.txt")

// TestExportsAreListed makes each new export of the promised packages show in review, because it is permanent. The api
// step of .ci/run detects removed and changed exports.
func TestExportsAreListed(t *testing.T) {
	const path = "testdata/exports.txt"
	names := slices.Concat(exportsOf(t, "client"), exportsOf(t, "client/bot"), exportsOf(t, "comms"))
	if *update {
		if err := os.WriteFile(path, []byte(strings.Join(names, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	listed := strings.Fields(string(text))
	for _, name := range names {
		if !slices.Contains(listed, name) {
			t.Errorf("%s is a new export; if it is meant to be permanent, run go test ./cmd/test/released -update", name)
		}
	}
	for _, name := range listed {
		if !slices.Contains(names, name) {
			t.Errorf("%s is listed in %s, but is not exported", name, path)
		}
	}
}

// exportsOf returns the sorted names of a package's exports, including the methods and fields of exported types.
func exportsOf(t *testing.T, pkg string) (names []string) {
	t.Helper()
	add := func(parts ...string) {
		if !slices.ContainsFunc(parts, func(part string) bool { return !ast.IsExported(part) }) {
			names = append(names, pkg+"."+strings.Join(parts, "."))
		}
	}
	paths, _ := filepath.Glob(filepath.Join(root, pkg, "*.go")) // The pattern is valid.
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.FuncDecl:
				if node.Recv == nil {
					add(node.Name.Name)
				} else {
					add(typeName(node.Recv.List[0].Type), node.Name.Name)
				}
			case *ast.ValueSpec:
				for _, name := range node.Names {
					add(name.Name)
				}
			case *ast.TypeSpec:
				add(node.Name.Name)
				for _, member := range membersOf(node.Type) {
					add(node.Name.Name, member)
				}
			default:
				return true
			}
			return false
		})
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// membersOf returns the names of a struct's fields or an interface's methods.
func membersOf(typ ast.Expr) (names []string) {
	var members []*ast.Field
	switch typ := typ.(type) {
	case *ast.StructType:
		members = typ.Fields.List
	case *ast.InterfaceType:
		members = typ.Methods.List
	}
	for _, member := range members {
		if member.Names == nil {
			names = append(names, typeName(member.Type))
		}
		for _, name := range member.Names {
			names = append(names, name.Name)
		}
	}
	return names
}

// typeName returns the name of a receiver's or an embedded type, without its package and type parameters.
func typeName(typ ast.Expr) string {
	for node := range ast.Preorder(typ) {
		switch node := node.(type) {
		case *ast.SelectorExpr:
			return node.Sel.Name
		case *ast.Ident:
			return node.Name
		}
	}
	return ""
}

func TestReleaseNotesCoverEveryRelease(t *testing.T) {
	page, err := os.ReadFile(filepath.Join(root, "resources", "docs", "release-notes.md"))
	if err != nil {
		t.Fatal(err)
	}
	releases := All()
	newest := releases[len(releases)-1]
	wanted := []string{"## Upgrading from " + newest.Number + "\n", newest.Number + " (commit " + newest.Commit + ")"}
	for _, r := range releases[:len(releases)-1] {
		wanted = append(wanted, "\n| "+r.Number+" | ")
	}
	for _, want := range wanted {
		if !strings.Contains(string(page), want) {
			t.Errorf("the release notes lack %q", want)
		}
	}
}
