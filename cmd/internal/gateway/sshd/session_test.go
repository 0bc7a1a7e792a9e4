package sshd

import "testing"

func TestEchoFollowsTheTerminalModes(t *testing.T) {
	for modes, want := range map[string]bool{
		"": true, "\x35\x00": true, "\x35\x00\x00\x00\x01\x00": true, "\x01\x00\x00\x00\x03\x35\x00\x00\x00\x00\x00": false,
	} {
		if got := wantsEcho([]byte(modes)); got != want {
			t.Errorf("%q: got %v, want %v", modes, got, want)
		}
	}
}

func FuzzTerminalModes(f *testing.F) {
	f.Add([]byte("\x35\x00\x00\x00\x01\x00"))
	f.Fuzz(func(_ *testing.T, modes []byte) { wantsEcho(modes) })
}
