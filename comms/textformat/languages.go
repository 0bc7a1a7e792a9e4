package textformat

import (
	"slices"
	"strings"
)

// languages has the names of all languages that package highlight supports, and of other common ones.
var languages = strings.Fields(`apache asm awk bash bash-session bat batch bsdmake c c# c++ cc cfg cjs clj clojure
	cmake cmd cobol conf console containerfile cpp cs csharp css csv cxx dart diff docker dockerfile dosini dotenv duby edn
	elisp elixir elm env erl erlang ex exs f# fish fortran fsharp glsl go golang gql gradle graphql graphqls groovy h haskell
	hcl hpp hs htm html http ini java javascript jinja js json json5 jsonc jsonl jsx julia kotlin ksh kt kts latex less lisp
	log lua make makefile markdown matlab md mermaid mf mjs mk mysql nginx nim nix nixos obj-c objc objective-c objectivec
	ocaml pascal patch perl php php3 php4 php5 pl plain plaintext plsql posh postgresql powershell promql properties proto
	protobuf ps1 psd1 psm1 pwsh py py3 python python3 r rb react regex rs rst ruby rust s sage sass scala scheme scss sh
	sh-session shell shell-session solidity splus sql starlark svelte svg swift tcl terraform tex text tf toml ts tsql tsx
	txt typescript udiff vb vba verilog vhdl vim vue xhtml xml xsl xslt yaml yml zig zsh`)

// isFenceLabel reports whether the rest of an opening fence's line is empty or names a language. Anything else is code.
func isFenceLabel(rest string) bool {
	name := strings.ToLower(strings.TrimLeft(rest, blanks))
	return name == "" || slices.Contains(languages, name)
}
