//go:build ignore

// This program writes grammars.zip. Run it with go generate after changing the languages or upgrading chroma.
package main

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"log"
	"os"
	"strings"

	"github.com/alecthomas/chroma/v2"
	"github.com/alecthomas/chroma/v2/lexers"
)

// languages must include those that others embed, as HTML does CSS.
const languages = `bash c clojure console cpp csharp css dart diff docker elixir erlang go graphql groovy haskell hcl html
	ini java javascript json jsx kotlin lua make nginx nix objective-c perl php powershell protobuf python r ruby rust
	scala scss sql swift terraform toml typescript xml yaml zig`

func main() {
	var content bytes.Buffer
	archive := zip.NewWriter(&content)
	for name := range strings.FieldsSeq(languages) {
		file, err := archive.Create(name + ".xml")
		if err == nil {
			err = writeGrammar(file, name)
		}
		if err != nil {
			log.Fatalf("%s: %v", name, err)
		}
	}
	if err := archive.Close(); err != nil {
		log.Fatal(err)
	}
	if err := os.WriteFile("grammars.zip", content.Bytes(), 0o644); err != nil {
		log.Fatal(err)
	}
}

func writeGrammar(w io.Writer, name string) error {
	lexer, ok := lexers.Get(name).(*chroma.RegexLexer)
	if !ok {
		return fmt.Errorf("a %T cannot be stored", lexers.Get(name))
	}
	for _, rules := range lexer.MustRules() {
		for i, rule := range rules {
			switch {
			case rule.Type == nil: // Every step must yield a token, or a loop in the rules could not be interrupted.
				rules[i].Type = chroma.Text
			case name == "go" && strings.HasPrefix(rule.Pattern, "(`)"): // The rule for raw strings calls Go code.
				rules[i].Type = chroma.LiteralString
			}
		}
	}
	grammar, err := chroma.Marshal(lexer)
	if err == nil {
		_, err = w.Write(grammar)
	}
	return err
}
