package comms

import (
	"encoding/json"
	"testing"
)

func TestRecordJSONKeysAreStable(t *testing.T) {
	reacted, _ := Record{Fields: Answer{"ada", 4}.Fields().WithChange(ChangeEdited)}.WithReaction(Reaction{Emoji: "👍"}, "bob", true, 9)
	for want, r := range map[string]Record{
		`{"kind":"message","room":"go","seq":5,"epoch":3,"pos":"5@3","user":"bob","id":"x.1","text":"\u003cyes\u003e","time":7,"content":"ada #4: \u003cyes\u003e","own":true,"answers":4,"changed":"edited","reactions":{"👍":["bob"]}}`: {Kind: KindMessage, Seq: 5, Epoch: 3, User: "bob", ID: "x.1", Time: 7, Content: "ada #4: <yes>", Own: true, Fields: reacted.Fields},
		`{"kind":"message","room":"go","seq":6,"epoch":3,"pos":"6@3","user":"ada","id":"x..2of3","time":7,"content":"made bob a member","taken":true,"key":"role.bob","val":"member","part":2,"parts":3}`:                                {Kind: KindMessage, Seq: 6, Epoch: 3, User: "ada", ID: "x..2of3", Time: 7, Content: "made bob a member", Taken: true, Fields: Fact{"role.bob", "member"}.Fields()},
		`{"kind":"topic","room":"go","seq":1,"epoch":3,"pos":"1@3","user":"ada","id":"","time":7,"content":"All about Go"}`:                                                                                                              {Kind: KindTopic, Seq: 1, Epoch: 3, User: "ada", Time: 7, Content: "All about Go"},
	} {
		if got, err := json.Marshal(r.Object("go")); err != nil || string(got) != want {
			t.Errorf("got  %s\nwant %s\n%v", got, want, err)
		}
	}
}
