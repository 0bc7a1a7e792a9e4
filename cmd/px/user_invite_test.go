package main

import (
	"fmt"
	"testing"

	"positivity-exchange/comms"
)

func TestInviteRecognizesAnOlderServer(t *testing.T) {
	for refused, want := range map[*comms.Error]bool{
		{Code: comms.CodeBadField, Message: `unknown account action "first-code"`}: true,
		{Code: comms.CodeUnknownType}:                                   true,
		{Code: comms.CodeBadField, Message: "the account has a device"}: false,
	} {
		if got := lacksFirstCodes(fmt.Errorf("request: %w", refused)); got != want {
			t.Errorf("%v: got %v", refused, got)
		}
	}
}
