package highlight

import (
	"archive/zip"
	_ "embed"
	"strings"
	"sync"
	"time"

	"github.com/alecthomas/chroma/v2"

	"positivity-exchange/comms/textformat"
)

//go:generate go run generate.go

// grammars is a selection of chroma's grammars, under its MIT licence. Importing chroma's package lexers instead would
// add 10 ms to the start of every px command.
//
//go:embed grammars.zip
var grammars string

// lexers returns the lexers by their lowercase names and file extensions. Each is compiled on first use.
var lexers = sync.OnceValue(func() map[string]chroma.Lexer {
	archive, err := zip.NewReader(strings.NewReader(grammars), int64(len(grammars)))
	if err != nil {
		panic(err) // a defect in the embedded file
	}
	registry, byName := chroma.NewLexerRegistry(), map[string]chroma.Lexer{}
	for _, file := range archive.File {
		lexer := registry.Register(chroma.MustNewXMLLexer(archive, file.Name))
		for _, pattern := range lexer.Config().Filenames {
			if extension, ok := strings.CutPrefix(pattern, "*."); ok && byName[extension] == nil {
				byName[extension] = lexer
			}
		}
		for _, name := range lexer.Config().Aliases {
			byName[name] = lexer
		}
	}
	return byName
})

// token is a highlighted range of a message.
type token struct {
	from, to int
	look     textformat.Look
}

// tokenize returns the tokens of a code block that it finds before the deadline. A single step can exceed the deadline,
// because chroma allows each regular expression 250 ms.
func tokenize(text string, fence textformat.Fence, deadline time.Time) (tokens []token) {
	// chroma panics on purpose if the input leads a grammar into an invalid state, so this is no bug to report.
	defer func() { _ = recover() }()
	code := text[:fence.To] + "\n" // Many rules require the end of a line.
	next, err := lexers()[fence.Language].Tokenise(&chroma.TokeniseOptions{State: "root"}, code[fence.From:])
	for at := fence.From; err == nil && at < fence.To && time.Now().Before(deadline); {
		found := next()
		skipped := strings.Index(code[at:], found.Value) // Some rules omit a part of their match.
		if found == chroma.EOF || skipped < 0 {
			break
		}
		from := at + skipped
		at = min(from+len(found.Value), fence.To)
		if look := lookOf(found.Type); look != textformat.Plain && from < at {
			tokens = append(tokens, token{from, at, look})
		}
	}
	return tokens
}

func lookOf(t chroma.TokenType) textformat.Look {
	switch {
	case t.InSubCategory(chroma.LiteralNumber), t == chroma.KeywordConstant:
		return textformat.Constant
	case t.InCategory(chroma.Keyword), t == chroma.OperatorWord, t == chroma.CommentPreproc:
		return textformat.Keyword
	case t.InSubCategory(chroma.LiteralString), t == chroma.GenericInserted:
		return textformat.String
	case t.InCategory(chroma.Comment), t == chroma.GenericSubheading, t == chroma.GenericPrompt:
		return textformat.Comment
	case t == chroma.NameFunction, t == chroma.NameClass, t == chroma.NameTag, t == chroma.NameBuiltin:
		return textformat.Symbol
	case t == chroma.GenericDeleted:
		return textformat.Removed
	}
	return textformat.Plain
}
