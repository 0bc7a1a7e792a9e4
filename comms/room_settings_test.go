package comms

import (
	"strings"
	"testing"
)

func TestCheckFactValidatesKeysAndValues(t *testing.T) {
	for fact, code := range map[Fact]string{
		{"role.ada", RoleOwner}:    "",
		{"role.ada", RoleMember}:   "",
		{"role.ada", RoleBanned}:   "",
		{"role.ada", ""}:           "",
		{FactGuests, "no"}:         "",
		{FactGuests, ""}:           "",
		{FactClosed, "yes"}:        "",
		{"role.ada", "king"}:       CodeBadField,
		{"role.", RoleOwner}:       CodeBadUser,
		{"role.Ada", RoleOwner}:    CodeBadUser,
		{FactGuests, "yes"}:        CodeBadField,
		{FactClosed, ""}:           CodeBadField,
		{"topic", "x"}:             CodeBadField,
		{"", ""}:                   CodeBadField,
		{"ignore.eve", "yes"}:      "",
		{"ignore.eve", "eve"}:      CodeBadField,
		{"ignore.Eve", "yes"}:      CodeBadUser,
		{"in.ada+bob", "ada"}:      "",
		{"in.ada+bob", ""}:         "",
		{"in.ada+bob", "Ada"}:      CodeBadUser,
		{"in.bob+ada", "ada"}:      CodeBadRoom,
		{"in.@ada", "ada"}:         CodeBadRoom,
		{"in.go", "ada"}:           CodeBadRoom,
		{"room.b~k3f9q2x7", "yes"}: "",
		{"room.b~k3f9q2x7", "5"}:   CodeBadField,
		{"room.", "yes"}:           CodeBadRoom,
		{"unread.go", "900!700"}:   "",
		{"unread.go", ""}:          "",
		{"unread.go", "5 tea:7"}:   CodeBadField,
		{"unread.go", "yes"}:       CodeBadField,
		{"unread.Go", ""}:          CodeBadRoom,
		{FactVisit, "{}"}:          "",

		{FactVisit, strings.Repeat("x", MaxContent+1)}: CodeTooLong,
	} {
		got := ""
		if err := CheckFact(fact); err != nil {
			got = AsError(err).Code
		}
		if got != code {
			t.Errorf("%+v: got %q, want %q", fact, got, code)
		}
	}
}

func FuzzVisit(f *testing.F) {
	f.Add(int64(1766400000000), uint64(12), "a \"text\" of\nits own")
	f.Fuzz(func(t *testing.T, since int64, seq uint64, text string) {
		want := Visit{since, seq, text}
		if got := ParseVisit(want.String()); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
		if got := ParseVisit(text); got != (Visit{}) && ParseVisit(got.String()) != got {
			t.Errorf("%q is read as %+v", text, got)
		}
	})
}

func TestFactFieldsRoundTrip(t *testing.T) {
	want := Fact{"role.ada", "a \"b\"\n"}
	if got, ok := want.Fields().Fact(); !ok || got != want {
		t.Errorf("got %+v, %v", got, ok)
	}
	for _, fields := range []Fields{"", `"kind":"poll","key":"a","val":"b"`, `"kind":"set"`, `"kind":"set","key":5`, `"kind":"set","key":"a","key":"b"`, `x`} {
		if got, ok := fields.Fact(); ok {
			t.Errorf("%s sets %+v", fields, got)
		}
	}
}
