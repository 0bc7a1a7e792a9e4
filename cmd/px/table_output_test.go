package main

import (
	"io"
	"strings"
	"testing"
)

// TestTableRowsHaveNoTrailingSpaces matters because trailing spaces can wrap, and leave an empty line.
func TestTableRowsHaveNoTrailingSpaces(t *testing.T) {
	var got strings.Builder
	if err := printTable(&got, func(w io.Writer) { io.WriteString(w, "ada\tbanned eve\t\nbob\tbanned\tspam\n") }); err != nil || got.String() != "ada  banned eve\nbob  banned      spam\n" {
		t.Errorf("%q, %v", got.String(), err)
	}
}
