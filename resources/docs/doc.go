// Package docs embeds the manual, which px help prints. Each Markdown file in this directory is one topic, and so is
// comms/PROTOCOL.md.
//
// commands.md, slash-commands.md and metrics.md are generated from the code. Regenerate them with:
//
//	go generate ./resources/docs
//
// Write in the present tense, use the terms that readers search for, and put version history only in the release notes.
// The manual has what users, operators and programs rely on; rules that only a maintainer needs belong beside their
// code. go test ./cmd/px checks the links and the px command lines. TestLongManualExamplesWork in cmd/test/systemtest
// runs each page's first example, so a new page needs a row in its table.
//
// TestLongWebAccessibility saves the PNG files of the directory images in $WEB_SCREENSHOTS: guide-web.png and
// chat-1280-*.png. go test ./client/tui -update draws the SVG. If you change what the terminal client draws, a test
// fails until scripts/picture has recorded the README's animation again.
package docs

//go:generate go test -vet=off ../../cmd/px ../../router -run ^TestReferencesAreCurrent$ -update
//go:generate go test -vet=off ../../cmd/internal/gateway/webd -run ^TestReferencesAreCurrent$ -update
