package state

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/comms"
)

func linksIn(text string) []MessageLink {
	return State{Web: "https://px.test"}.MessageLinks(Line{Record: comms.Record{Kind: comms.KindMessage, Seq: 9, Content: text}})
}

func TestMessageLinks(t *testing.T) {
	for text, want := range map[string]string{
		"see https://px.test/#go/1.":                      "[{go 1}]",
		"[this](https://PX.test/#ada%2Bbob/2)":            "[{ada+bob 2}]",
		"#go/1 #go/1\n#go/2, #go/3 #go/4":                 "[{go 1} {go 2} {go 3}]",
		"https://other.test/#go/1 https://px.test/a#go/1": "[]",
		"`a #go/1` a#go/1 #go/0 #go/1x #Go!/1":            "[]",
		"```\nhttps://px.test/#go/1\n```":                 "[]",
	} {
		if got := fmt.Sprint(linksIn(text)); got != want {
			t.Errorf("%q links to %s, want %s", text, got, want)
		}
	}
}

func TestPreviewHasTheFirstLines(t *testing.T) {
	for text, want := range map[string]string{
		"**a**\x1b\n\nb\nc\nd":         "a\nb\nc …",
		"/me waves":                    "bob waves",
		"a" + strings.Repeat("é", 200): "a" + strings.Repeat("é", 149) + " …",
	} {
		if got := NewPreview("go", comms.Record{Kind: comms.KindMessage, User: "bob", Content: text}).Text; got != want {
			t.Errorf("the preview of %q is %q, want %q", text, got, want)
		}
	}
}

func FuzzMessageLinks(f *testing.F) {
	f.Add("#go/1 [a](https://px.test/#a%2Bb/2)")
	f.Fuzz(func(t *testing.T, text string) {
		for _, link := range linksIn(text) {
			if err := comms.CheckCommand(comms.History{Room: link.Room, From: link.Seq, Limit: 1}); err != nil {
				t.Fatal(err)
			}
		}
	})
}
