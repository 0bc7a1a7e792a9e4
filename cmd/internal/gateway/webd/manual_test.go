package webd

import (
	"cmp"
	"html"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"positivity-exchange/resources/docs"
	"positivity-exchange/resources/testkit/testlevel"
)

func getManual(file string) *httptest.ResponseRecorder {
	w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/help/"+file, nil)
	new(forwarder).ServeHTTP(w, r)
	return w
}

// Markdown drops text silently: in a surplus table cell, in what resembles an HTML tag, or as the target of a link.
func TestServedManualHasEveryWord(t *testing.T) {
	testlevel.Sequential(t)
	markup := regexp.MustCompile("(?m)<!--.*-->|!\\[[^]]*]|^ *\\d+\\. |^ *```+\\w*")
	target := regexp.MustCompile(`]\([^ )]+\)`)
	tag, word := regexp.MustCompile(`<[^>]*>`), regexp.MustCompile(`[\pL\pN]+`)
	for _, topic := range docs.Topics() {
		page, _ := docs.Page(topic)
		_, served, _ := strings.Cut(getManual(topic).Body.String(), "<main>")
		shown := map[string]int{}
		for _, one := range word.FindAllString(html.UnescapeString(tag.ReplaceAllString(served, " ")), -1) {
			shown[one]++
		}
		for _, one := range word.FindAllString(markup.ReplaceAllString(target.ReplaceAllString(page, "]"), " "), -1) {
			if shown[one]--; shown[one] == -1 {
				t.Errorf("%s lacks an occurrence of %q", topic, one)
			}
		}
	}
}

func TestServedManualKeepsCodeBlocksAndTheNumbersOfSteps(t *testing.T) {
	fence, firstStep := regexp.MustCompile("(?m)^ *```"), regexp.MustCompile(`(?m)^ *1\. `)
	for _, topic := range docs.Topics() {
		page, _ := docs.Page(topic)
		served := getManual(topic).Body.String()
		if got, want := strings.Count(served, "<pre>"), len(fence.FindAllString(page, -1))/2; got != want {
			t.Errorf("%s has %d code blocks, want %d", topic, got, want)
		}
		if got, want := strings.Count(served, "<ol>"), len(firstStep.FindAllString(page, -1)); got != want {
			t.Errorf("%s has %d lists that start at 1, want %d", topic, got, want)
		}
	}
}

func TestServedManualHasNoBrokenLinks(t *testing.T) {
	served := map[string]*httptest.ResponseRecorder{}
	links := regexp.MustCompile(`(?:href|src)="([^":#]*)(?:#([^"]*))?"`)
	for _, topic := range docs.Topics() {
		for _, link := range links.FindAllStringSubmatch(getManual(topic+".md").Body.String(), -1) {
			file, anchor := cmp.Or(link[1], topic+".md"), link[2]
			if file == "../" || file == "../icon.svg" {
				continue
			}
			if served[file] == nil {
				served[file] = getManual(file)
			}
			hasAnchor := anchor == "" || strings.Contains(served[file].Body.String(), ` id="`+anchor+`"`)
			if served[file].Code != http.StatusOK || !hasAnchor {
				t.Errorf("%s: %s is broken", topic, link[0])
			}
		}
	}
	for _, file := range []string{"missing.md", "pages.go", "../doc.go"} {
		if code := getManual(file).Code; code != http.StatusNotFound {
			t.Errorf("%s: status %d, want 404", file, code)
		}
	}
}
