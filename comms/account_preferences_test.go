package comms

import (
	"strings"
	"testing"
)

func TestPreferencesAreValidOnlyInAPersonalRoom(t *testing.T) {
	for fact, valid := range map[Fact]bool{
		{FactPause, "1768003260000"}: true, {FactPause, ""}: true, {FactPause, "2h"}: false,
		{FactQuiet, "22:00-07:00 Europe/Berlin"}: true, {FactQuiet, ""}: true, {FactQuiet, "22:00-07:00"}: false,
		{FactQuiet, "22:00-25:00 UTC"}: false, {FactQuiet, "22:00-07:00 ../UTC"}: false,
		{FactStar + "go", "yes"}: true, {FactStar + "ada+bob", ""}: true, {FactStar + "Go!", "yes"}: false,
		{FactStar + "go", "R&D <b> 👩‍💻"}: true, {FactStar + "go", " \u200b"}: false, {FactStar + "go", "a\nb"}: false,
		{FactStar + "go", "a\u202eb"}: false, {FactStar + "go", "a\xff"}: false,
		{FactStar + "go", strings.Repeat("語", 40)}: true, {FactStar + "go", strings.Repeat("x", 41)}: false,
		{FactOrder, "name"}: true, {FactOrder, "new"}: false,
		{FactIdle, "17 ada+bob:7 ada+cy:12"}: true, {FactIdle, "17"}: true, {FactIdle, "17 ada+bob"}: false,
	} {
		if err := checkFactInRoom("@ada", fact); (err == nil) != valid {
			t.Errorf("%v: got %v, want valid=%t", fact, err, valid)
		}
		if checkFactInRoom("go", fact) == nil {
			t.Errorf("%v is accepted in #go", fact)
		}
	}
}
