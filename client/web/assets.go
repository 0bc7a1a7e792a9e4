package web

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"errors"
	"fmt"
	"html"
	"io/fs"
	"maps"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/client/command/syntax"
)

//go:embed static templates
var embedded embed.FS

// asset is an embedded file, ready to serve.
type asset struct {
	contentType    string
	plain, gzipped []byte
}

// newAsset compresses a file.
func newAsset(contentType string, content []byte) (asset, error) {
	var gzipped bytes.Buffer
	w, err := gzip.NewWriterLevel(&gzipped, gzip.BestCompression)
	if err != nil {
		return asset{}, err
	}
	_, err = w.Write(content)
	err = errors.Join(err, w.Close())
	return asset{contentType, content, gzipped.Bytes()}, err
}

// assets are the files of the page.
type assets struct {
	build string           // hash of all embedded files
	files map[string]asset // by URL path

	inlineScript string // names the script in index.html for the Content Security Policy
}

// loadAssets reads and compresses the embedded files. The salt counts toward the build, so that open pages reload when
// it changes.
func loadAssets(salt ...string) (assets, error) {
	// The types are fixed, because package mime would take them from the operating system.
	types := map[string]string{
		".html": "text/html; charset=utf-8", ".css": "text/css; charset=utf-8", ".js": "text/javascript; charset=utf-8",
		".svg": "image/svg+xml", ".png": "image/png", ".json": "application/manifest+json",
	}
	hash, contents := sha256.New(), map[string][]byte{}
	hash.Write([]byte(strings.Join(salt, " ")))
	err := fs.WalkDir(embedded, ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			contents[name], err = embedded.ReadFile(name)
			hash.Write(contents[name])
		}
		return err
	})
	if err == nil {
		contents["static/emoji.json"], err = emojiList()
		hash.Write(contents["static/emoji.json"])
	}
	contents["static/external.css"] = []byte(externalStyles())
	hash.Write(contents["static/external.css"])
	a := assets{build: fmt.Sprintf("%.8x", hash.Sum(nil)), files: map[string]asset{}}
	var preloads strings.Builder
	for _, name := range initialModules(contents) {
		fmt.Fprintf(&preloads, `<link rel="modulepreload" href="build/%s/files/%s">`, a.build, name)
	}
	joinStyles(contents)
	// Comments and indentation are a third of the scripts. The lines stay, so that stack traces match the source.
	// No string in a script may therefore have two slashes between spaces.
	commentLine := regexp.MustCompile(`(?m)^\t*(//.*|/\*\*|/\*\*[^*\n]*\*/| \*( .*|/)?)$|^\t+| // .*`)
	retry := commentLine.ReplaceAll(contents["static/retry.js"], nil)
	retryHash := sha256.Sum256(retry)
	a.inlineScript = "'sha256-" + base64.StdEncoding.EncodeToString(retryHash[:]) + "'"
	placeholders := strings.NewReplacer(
		"{{build}}", a.build, "{{preloads}}", preloads.String(), "{{commands}}", commandKinds(), "{{retry}}", string(retry),
		"{{emoji}}", commonEmoji, "{{descriptions}}", commandDescriptions(),
	)
	for name, content := range contents {
		url, isStatic := strings.CutPrefix(name, "static")
		if !isStatic {
			continue
		}
		if url == "/index.html" {
			content = []byte(placeholders.Replace(string(content)))
		}
		if path.Ext(name) == ".js" {
			content = commentLine.ReplaceAll(content, nil)
		}
		file, err := newAsset(types[path.Ext(name)], content)
		if err != nil {
			return a, err
		}
		a.files[strings.TrimSuffix(url, "index.html")] = file
	}
	return a, err
}

// initialModules returns px.js and the modules that it needs in order to start. The page loads the others on first use.
func initialModules(contents map[string][]byte) []string {
	imports := regexp.MustCompile(`(?m)^(?:import .*|\} from )'\./(.+)'$`)
	modules := []string{"px.js"}
	for i := 0; i < len(modules); i++ {
		for _, found := range imports.FindAllSubmatch(contents["static/"+modules[i]], -1) {
			if name := string(found[1]); !slices.Contains(modules, name) {
				modules = append(modules, name)
			}
		}
	}
	return modules
}

// joinStyles appends all other style sheets to px.css, so that the page needs only one request, and removes
// their comments.
func joinStyles(contents map[string][]byte) {
	const joined = "static/px.css"
	for _, name := range slices.Sorted(maps.Keys(contents)) {
		if path.Ext(name) == ".css" && name != joined {
			contents[joined] = append(contents[joined], contents[name]...)
			delete(contents, name)
		}
	}
	contents[joined] = regexp.MustCompile(`(?s) ?/\*.*?\*/`).ReplaceAll(contents[joined], nil)
}

// commandKinds returns the names and aliases of the slash commands, each as name:kind:text:standard:last:external:lane.
// A command that opens a room is "again" or "once", which says whether the page may repeat it after a lost connection. A
// command that needs no room is "anywhere". /dm and /thread depend on their arguments. text is a syntax.Carries, and
// standard the name that an alias stands for. last is empty unless the command may mean the user's last message, and
// external unless external users may run it.
func commandKinds() string {
	var words []string
	for _, c := range syntax.MostUsefulFirst(syntax.Commands()) {
		kind := ""
		switch {
		case c.Target == syntax.Recipients:
			kind = "dm"
		case c.Opens == syntax.Thread:
			kind = "thread"
		case c.Opens == syntax.Room && c.Repeats:
			kind = "again"
		case c.Opens == syntax.Room:
			kind = "once"
		case c.Runs == syntax.Anywhere:
			kind = "anywhere"
		}
		external, last := "", ""
		if c.External {
			external = "yes"
		}
		if (syntax.Parsed{Command: c.Name}).MayMeanLastMessage() {
			last = "yes"
		}
		for _, name := range append([]string{c.Name}, c.Also...) {
			words = append(words, strings.Join([]string{name, kind, string(c.Text), c.Name, last, external, laneOf(c)}, ":"))
		}
	}
	return strings.Join(words, " ")
}

// commandDescriptions returns an attribute's value with a line for each standard name in commandKinds.
func commandDescriptions() string {
	var lines []string
	for _, c := range syntax.MostUsefulFirst(syntax.Commands()) {
		lines = append(lines, html.EscapeString(c.Does))
	}
	return strings.Join(lines, "\n")
}

// laneOf returns the group of commands with which a command keeps its order in the page; see entry_order.js.
func laneOf(c syntax.Command) string {
	switch c.Name {
	case "edit", "delete":
		return "text"
	case "react", "vote":
		return "reaction"
	case "archive", "unarchive", "delete-room":
		return "room"
	}
	for _, group := range syntax.CommandGroups() {
		isCommand := func(other syntax.Command) bool { return other.Name == c.Name }
		if group.Purpose == syntax.ForOwners && slices.ContainsFunc(group.Commands, isCommand) {
			return "setting"
		}
	}
	return ""
}

// ServeHTTP serves a file. Browsers revalidate the page on every load, so that an upgrade takes effect at once. Its
// scripts and styles have the build in their paths, and are cached. It serves no other build's paths, because the
// modules of two builds do not fit together.
func (a assets) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name := r.URL.Path
	build := r.PathValue("build")
	if build != "" {
		name = "/" + r.PathValue("file")
	}
	file, found := a.files[name]
	if build != "" && build != a.build {
		redirectToOtherGateway(w, r)
		return
	}
	if !found {
		http.NotFound(w, r)
		return
	}
	if build != "" {
		w.Header().Set("Cache-Control", "private, max-age=31536000, immutable")
	}
	header, content := w.Header(), file.plain
	header.Set("Content-Type", file.contentType)
	header.Set("ETag", `W/"`+a.build+`"`)
	header.Set("Vary", "Accept-Encoding")
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		header.Set("Content-Encoding", "gzip")
		content = file.gzipped
	}
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(content))
}

// redirectToOtherGateway makes the browser ask again a few times. During an upgrade, a load balancer may then choose a gateway
// of the page's build. Otherwise the page loads again; see static/retry.js.
func redirectToOtherGateway(w http.ResponseWriter, r *http.Request) {
	const maxTries = 8
	tries, _ := strconv.ParseUint(r.URL.Query().Get("try"), 10, 8) // 0 for the first request
	if tries >= maxTries {
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Location", fmt.Sprint("?try=", tries+1)) // relative, because a proxy may have removed a prefix
	w.WriteHeader(http.StatusTemporaryRedirect)
}
