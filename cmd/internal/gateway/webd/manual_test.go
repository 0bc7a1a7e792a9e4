package webd

import (
	"cmp"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"positivity-exchange/resources/docs"
)

func getManual(file string) *httptest.ResponseRecorder {
	w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/help/"+file, nil)
	new(forwarder).ServeHTTP(w, r)
	return w
}

func TestServedManualKeepsTheNumbersOfSteps(t *testing.T) {
	for _, topic := range docs.Topics() {
		page, _ := docs.Page(topic)
		got, want := strings.Count(getManual(topic).Body.String(), "<li value="), len(numberedStep.FindAllString(page, -1))
		if got != want {
			t.Errorf("%s has %d numbered steps, want %d", topic, got, want)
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
