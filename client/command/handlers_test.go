package command

import (
	"testing"

	"positivity-exchange/client/command/syntax"
)

func TestEveryCommandHasAHandler(t *testing.T) {
	unused := handlers()
	for _, c := range syntax.Commands() {
		if unused[c.Name].run == nil && c.Name != "me" {
			t.Errorf("/%s does nothing", c.Name)
		}
		delete(unused, c.Name)
	}
	for name := range unused {
		t.Errorf("/%s has a handler, but is not in the table", name)
	}
}
