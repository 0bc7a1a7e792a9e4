package comms

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"positivity-exchange/comms/setting"
)

// declaredKeys returns the string constants of this package whose names begin with Fact, by name.
func declaredKeys(t *testing.T) map[string]string {
	t.Helper()
	keys := map[string]string{}
	paths, _ := filepath.Glob("*.go")
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			spec, _ := node.(*ast.ValueSpec)
			if spec == nil || len(spec.Values) != 1 || !strings.HasPrefix(spec.Names[0].Name, "Fact") {
				continue
			}
			if literal, is := spec.Values[0].(*ast.BasicLit); is {
				keys[spec.Names[0].Name], _ = strconv.Unquote(literal.Value)
			}
		}
	}
	return keys
}

func TestEveryKeyHasOneRow(t *testing.T) {
	neverSetByClients := []string{FactStatus, FactPushFailure, FactAudience}
	keys := declaredKeys(t)
	if want := len(factRules) + len(setting.All()); len(keys) < want {
		t.Errorf("%d keys are declared, but the tables have %d rows", len(keys), want)
	}
	for name, key := range keys {
		_, isSetting := setting.Find(key)
		_, hasRule := factRules[key]
		if isSetting == hasRule && !isRoomSignal(key) && !slices.Contains(neverSetByClients, key) {
			t.Errorf("%s needs one row: in package setting if it is a room setting, and otherwise in factRules", name)
		}
	}
}

func TestEverySettingHasItsTexts(t *testing.T) {
	for _, s := range setting.All() {
		values := s.Values()
		if s.Format != setting.None {
			values = append(values, "1")
		}
		for _, value := range values {
			if texts := s.Describe(value, InWords); texts.Record == "" || texts.Audit == "" {
				t.Errorf("%s=%q lacks a text: %+v", s.Key, value, texts)
			}
		}
	}
}
