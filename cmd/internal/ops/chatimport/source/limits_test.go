package source

import (
	"strings"
	"testing"

	"positivity-exchange/cmd/internal/ops/chatimport/source/sourcetest"
	"positivity-exchange/resources/testkit/testlimit"
)

func TestStatedLimits(t *testing.T) {
	with := func(file func(n int) (name, text string)) func(int) error {
		return func(n int) error {
			name, text := file(n)
			_, err := read(t, Slack, sourcetest.Slack().With(sourcetest.Export{name: text}).Dir(t))
			return err
		}
	}
	const day = "general/2020-09-20.json"
	testlimit.Check(t, []testlimit.Limit{
		{"levels of JSON", 64, "64 levels", with(func(n int) (string, string) {
			return day, "[" + strings.Repeat(`{"a":`, n-1) + "0" + strings.Repeat("}", n-1) + "]"
		})},
		{"levels of folders", 32, "32 levels", with(func(n int) (string, string) { return strings.Repeat("a/", n) + "b", "" })},
	})
}
