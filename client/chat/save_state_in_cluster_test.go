package chat

import (
	"strings"
	"testing"
	"time"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// TestLastUsedClientsRemoteStateWins checks that an idle client, perhaps on a dead connection, does not overwrite it,
// even at exit.
func TestLastUsedClientsRemoteStateWins(t *testing.T) {
	draft := func(text string, read uint64) state.Saved {
		return state.Saved{Active: "go", Rooms: map[string]state.SavedRoom{"go": {Draft: text, Read: read}}}
	}
	laptop, phone := &remoteState{loaded: draft("at home", 1)}, &remoteState{loaded: draft("at home", 1)}
	here := map[*remoteState]state.Saved{}
	for _, v := range []*remoteState{laptop, phone} {
		here[v], _ = v.Load()
	}
	kept := "at home"
	for i, step := range []struct {
		at    *remoteState
		save  state.Saved
		ends  bool
		want  string
		isDue bool
	}{
		{phone, draft("on the way", 1), false, "on the way", true},
		{laptop, draft("at home", 2), false, "on the way", false}, // only its read position changed
		{laptop, draft("at home", 3), true, "on the way", false},
		{phone, draft("on the way", 2), true, "on the way", false},
		{laptop, draft("at home again", 2), false, "at home again", true},
		{phone, draft("on the way", 3), true, "at home again", false},
	} {
		here[step.at] = step.save
		if err := step.at.Save(step.save); err != nil {
			t.Fatal(err)
		}
		isDue := step.at.isDue(time.Now().Add(remoteSaveIdle))
		if (isDue || step.ends) && step.at.text != step.at.stored {
			step.at.prepareStore(nil)
			kept = step.at.text
			for v, s := range here {
				v.handleFact(comms.Fact{Key: comms.FactVisit, Value: comms.Visit{Seq: 1, Text: kept}.String()}, s)
			}
		}
		if isDue != step.isDue || !strings.Contains(kept, step.want) {
			t.Errorf("step %d: due %v, kept is %s; want %q", i+1, isDue, kept, step.want)
		}
	}
}

func TestOversizedDraftIsReportedAndTheRestSaved(t *testing.T) {
	v := &remoteState{}
	err := v.Save(state.Saved{Active: "go", Rooms: map[string]state.SavedRoom{"go": {Draft: "short"}, "tea": {Draft: strings.Repeat("x", comms.MaxContent)}}})
	if err == nil || !strings.Contains(err.Error(), "not enough space for 1 draft") || !strings.Contains(v.text, "short") {
		t.Errorf("got %v, and %s", err, v.text)
	}
}

func TestLateEchoDoesNotRestoreASentDraft(t *testing.T) {
	v, sent := &remoteState{}, state.Saved{Active: "go"}
	var texts []string
	for _, s := range []state.Saved{{Rooms: map[string]state.SavedRoom{"go": {Draft: "hello"}}}, sent} {
		if err := v.Save(s); err != nil {
			t.Fatal(err)
		}
		v.prepareStore(nil)
		texts = append(texts, v.text)
	}
	v.handleFact(comms.Fact{Key: comms.FactVisit, Value: comms.Visit{Seq: 1, Text: texts[0]}.String()}, sent)
	if err := v.Save(state.Saved{Active: "tea"}); err != nil || strings.Contains(v.text, "hello") {
		t.Errorf("got %s, %v; want no draft", v.text, err)
	}
}

func TestDraftThatWasEditedLastWins(t *testing.T) {
	in := func(active, draft string) state.Saved {
		return state.Saved{Active: active, Rooms: map[string]state.SavedRoom{"go": {Draft: draft}}}
	}
	for own, want := range map[string]string{"begun": "continued", "rewritten": "rewritten", "": ""} {
		v := &remoteState{loaded: in("go", "begun")}
		loaded, _ := v.Load()
		others, _ := in("go", "continued").EncodeWithin(comms.MaxContent)
		v.handleFact(comms.Fact{Key: comms.FactVisit, Value: comms.Visit{Seq: 1, Text: others}.String()}, loaded)
		wantText, _ := in("tea", want).EncodeWithin(comms.MaxContent)
		if err := v.Save(in("tea", own)); err != nil || v.text != wantText {
			t.Errorf("with the draft %q: got %s, %v; want %s", own, v.text, err, wantText)
		}
	}
}

func TestTextTypedJustBeforeAnotherClientsStoreIsSaved(t *testing.T) {
	v, typed := &remoteState{}, state.Saved{Rooms: map[string]state.SavedRoom{"go": {Draft: "hello"}}}
	v.handleFact(comms.Fact{Key: comms.FactVisit, Value: comms.Visit{Seq: 1, Text: "{}"}.String()}, typed)
	if err := v.Save(typed); err != nil || !strings.Contains(v.text, "hello") {
		t.Errorf("got %q, %v; want the draft", v.text, err)
	}
}

func TestDraftThatAnotherSessionHasSentDoesNotReturn(t *testing.T) {
	v := &remoteState{loaded: state.Saved{Rooms: map[string]state.SavedRoom{"go": {Draft: "sent"}, "tea": {Draft: "kept"}}}}
	own, _ := v.Load()
	others, _ := state.Saved{Rooms: map[string]state.SavedRoom{"tea": {Draft: "kept"}}}.EncodeWithin(comms.MaxContent)
	v.handleFact(comms.Fact{Key: comms.FactVisit, Value: comms.Visit{Seq: 1, Text: others}.String()}, own)
	own.Active = "music"
	if err := v.Save(own); err != nil || strings.Contains(v.text, `:"sent"`) || !strings.Contains(v.text, "kept") {
		t.Errorf("got %s, %v; want only the draft of #tea", v.text, err)
	}
	for _, draft := range []string{"kept!", "kept"} {
		if err := v.Save(state.Saved{Rooms: map[string]state.SavedRoom{"tea": {Draft: draft}}}); err != nil || !strings.Contains(v.text, draft) {
			t.Errorf("got %s, %v; want the edited draft %q", v.text, err, draft)
		}
	}
}
