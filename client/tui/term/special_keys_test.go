package term

import (
	"bytes"
	"os"
	"regexp"
	"strings"
	"testing"
)

// jobOf returns a pattern for the names that the key of a terminfo capability may have. "?" is a key without a name.
func jobOf(terminal, capability string) string {
	jobs := "kbs=Backspace kcbt=Shift-Tab kcub1=Left kcud1=Down kcuf1=Right kcuu1=Up kdch1=Delete kend=End kent=Enter " +
		"khome=Home kich1=Insert knp=PgDn kpp=PgUp kind=Shift-Down kri=Shift-Up kspd=Ctrl-Z kel=Ctrl-End kfnd=Home kslt=End " +
		"ka1=7 ka2=8 ka3=9 kb1=4 kb2=5 kb3=6 kc1=1 kc2=2 kc3=3 kpZRO=0 kpDOT=[.] kpADD=[+] kpSUB=- kpMUL=[*] kpDIV=/ " +
		"kDC=Delete kEND=End kHOM=Home kIC=Insert kLFT=Left kRIT=Right kNXT=PgDn kPRV=PgUp kUP=Up kDN=Down kFND=Home"
	if terminal == "putty" { // Its operators work only because the keypad stays numeric.
		jobs += " ka1=1 kb2=2 ka3=3 kc1=0 kc3=[.] kf0=9 kind=Down kri=Up kpADD= kpNUM=F1 kpDIV=F2 kpMUL=F3 kpSUB=F4" +
			" kp1=1 kp2=2 kp3=3 kp4=4 kp5=5 kp6=6 kp7=7 kp8=8 kp9=9"
	}
	names := map[string]string{}
	for _, job := range strings.Fields(jobs) {
		key, name, _ := strings.Cut(job, "=")
		names[key] = name
	}
	modifiers := map[string]string{"": "Shift-", "3": "Alt-", "4": "Alt-Shift-", "5": "Ctrl-", "6": "Ctrl-Shift-", "7": "Alt-Ctrl-"}
	switch m := regexp.MustCompile(`^(k[A-Z]+)(\d?)$`).FindStringSubmatch(capability); {
	case m != nil && (m[1] == "kLFT" || m[1] == "kRIT" || m[1] == "kUP" || m[1] == "kDN"):
		return modifiers[m[2]] + names[m[1]]
	case m != nil:
		return "|" + modifiers[m[2]] + names[m[1]]
	case regexp.MustCompile(`^kf([1-9]|1[0-2])$`).MatchString(capability):
		return "F" + capability[2:]
	case regexp.MustCompile(`^kf\d\d$`).MatchString(capability): // mostly F1 to F12 with modifiers
		return `|\?|(Alt-)?F\d+`
	}
	return names[capability]
}

func TestEachKeyDoesItsJobOrNothing(t *testing.T) {
	check := func(name, sequence, job string) {
		if got := keysIn(t, sequence, "x"); !regexp.MustCompile(`^(` + job + `) ?x$`).MatchString(got) {
			t.Errorf("%s (%q) and x: got %q, want %q and x", name, sequence, got, job)
		}
	}
	table, err := os.ReadFile("testdata/terminfo_keys.txt")
	if err != nil {
		t.Fatal(err)
	}
	unescape := strings.NewReplacer(`\E`, "\x1b", `\^`, "^", "^?", "\x7f", "^Z", "\x1a").Replace
	for _, line := range strings.Split(strings.TrimSpace(string(table)), "\n")[1:] {
		fields := strings.Fields(line)
		for _, field := range fields[1:] {
			capability, sequence, _ := strings.Cut(field, "=")
			check(fields[0]+" "+capability, unescape(sequence), jobOf(fields[0], capability))
		}
	}
	for sequence, job := range map[string]string{ // the keyboard protocols of kitty and Windows Terminal, and others
		"\x1b[57400;129u": "1", "\x1b[57414u": "Enter", "\x1b[57427u": "", "\x1b[57440;129u": "", "\x1b[97;79;49;1;32;1_": "1",
		"\x1b[13;28;13;1;256;1_": "Enter", "\x1b[16;42;0;1;16;1_": "", "\x1bO5D": "Ctrl-Left", "\x1bO2M": "", "\x1bN": "Alt-N",
	} {
		check("a key outside terminfo", sequence, job)
	}
}

func TestKeypadIsNumericExceptInTmux(t *testing.T) {
	for name, want := range map[string]string{"putty": numericKeypad, "screen": numericKeypad, "tmux-256color": applicationKeypad} {
		var output bytes.Buffer
		terminal, err := new(Terminals).Open(&output, map[string]string{"TERM": name})
		if err != nil {
			t.Fatal(err)
		}
		keys, _, _ := terminal.Keyboard()
		if _, err := keys.Write([]byte(applicationKeypad)); err != nil || output.String() != want {
			t.Errorf("%s: got %q, %v, want %q", name, &output, err, want)
		}
	}
}
