package term

import (
	"bytes"
	"testing"

	"github.com/gdamore/tcell/v2"
)

// TestKeysOfOtherScripts are those at the same place as the Latin ones, however a terminal names them. Without
// Ctrl and Alt they write their letters.
func TestKeysOfOtherScripts(t *testing.T) {
	for name, c := range map[string]struct{ sent, want string }{
		"Russian, kitty":                     {"\x1b[1089::99;5u\x1b[1083::107;3u", "Ctrl-C Alt-K"},
		"Russian, kitty without places":      {"\x1b[1089;5u\x1b[1083;3u", "Ctrl-C Alt-K"},
		"Russian, with number lock":          {"\x1b[1089::99;133u", "Ctrl-C"},
		"Russian, with Shift":                {"\x1b[1089:1057:99;6u\x1b[1083:1051:107;4u", "Ctrl-Shift-C Alt-K"},
		"Russian, xterm":                     {"\x1b[27;5;1089~\x1b[27;3;1083~\x1b[27;9;1083~", "Ctrl-C Alt-K Alt-K"},
		"Russian, as before these protocols": {"\x1bл\x1bЛ", "Alt-K Alt-K"},
		"Russian, Windows":                   {"\x1b[75;37;1083;1;2;1_", "Alt-K"},
		"Ukrainian, Belarusian":              {"\x1b[1110;5u\x1b[1118;5u", "Ctrl-S Ctrl-O"},
		"Serbian, by places":                 {"\x1b[1094::99;5u", "Ctrl-C"},
		"Greek":                              {"\x1b[968::99;5u\x1b[27;5;968~\x1bκ", "Ctrl-C Ctrl-C Alt-K"},
		"Hebrew":                             {"\x1b[1489::99;5u\x1b[27;5;1489~\x1bל", "Ctrl-C Ctrl-C Alt-K"},
		"Arabic, Persian":                    {"\x1bن\x1b[27;5;1586~", "Alt-K Ctrl-C"},
		"Georgian, Armenian, Thai":           {"\x1bკ\x1bտ\x1bา", "Alt-K Alt-K Alt-K"},
		"Hindi, by places":                   {"\x1b[2350::99;5u", "Ctrl-C"},
		"letters":                            {"лψב\x1b[1083;2u", "л ψ ב л"},
		"a Latin layout stays as it is":      {"\x1b[97::113;5u\x1b[246::59;3u\x1bü", "Ctrl-A Alt-Ö Alt-Ü"},
		"signs that take Shift":              {"\x1b[46:62:46;4u\x1b[55:47:55;4u", "Alt-> Alt-/"},
		"a paste":                            {"\x1b[200~\x1bл\x1b[201~", "( л )"},
	} {
		if got := keysIn(t, c.sent); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
	if got := keysIn(t, "\x1b[1089:", ":99;5", "u"); got != "Ctrl-C" {
		t.Errorf("in three reads: got %s", got)
	}
}

// TestAltHasOtherNames: terminals that report Option as Meta send arrow keys so.
func TestAltHasOtherNames(t *testing.T) {
	if got, want := keysIn(t, "\x1b[1;9D\x1b[1;9A\x1b[5;9~\x1b\x1b[D\x1b[1;3D\x1b[1;10C\x1b[1;9P"), "Alt-Left Alt-Up Alt-PgUp Alt-Left Alt-Left Alt-Shift-Right Alt-F1"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// writes is a terminal that keeps what is written to it.
type writes struct {
	tcell.Tty
	bytes.Buffer
}

func (w *writes) Read(b []byte) (int, error)  { return w.Buffer.Read(b) }
func (w *writes) Write(b []byte) (int, error) { return w.Buffer.Write(b) }

// TestTheTerminalIsAskedForThePlacesOfKeys, each time when the library takes it.
func TestTheTerminalIsAskedForThePlacesOfKeys(t *testing.T) {
	tty := &writes{}
	n, err := (&Keyboard{Tty: tty}).Write([]byte("\x1b[>4;2m\x1b[>1u\x1b[?9001h"))
	if got, want := tty.String(), "\x1b[>4;2m\x1b[>5u\x1b[?9001h"; got != want || n != len(want) || err != nil {
		t.Errorf("%q, %d, %v", got, n, err)
	}
}
