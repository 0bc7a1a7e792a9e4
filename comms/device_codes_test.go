package comms

import (
	"regexp"
	"strings"
	"testing"
)

func TestDeviceCodesIgnoreCaseAndSeparators(t *testing.T) {
	seen := map[string]bool{}
	for range 1000 {
		code := NewDeviceCode()
		if !regexp.MustCompile(`^[a-z2-9]{4}-[a-z2-9]{4}-[a-z2-9]{4}$`).MatchString(code) || seen[code] {
			t.Fatalf("the code is %q", code)
		}
		seen[code] = true
		if !IsDeviceCode(code) || IsDeviceCode("ada"+code) || IsDeviceCode(code[:9]) {
			t.Fatalf("IsDeviceCode misjudges %q or a variant of it", code)
		}
		hash := HashDeviceCode("ada", code)
		for _, typed := range []string{strings.ToUpper(code), strings.ReplaceAll(code, "-", ""), " " + strings.ReplaceAll(code, "-", " ")} {
			if HashDeviceCode("ada", typed) != hash {
				t.Errorf("%q is another code than %q", typed, code)
			}
		}
		if HashDeviceCode("bob", code) == hash || strings.Contains(hash, code) {
			t.Errorf("the hash is %q", hash)
		}
	}
}

func TestDeviceNameFromHostName(t *testing.T) {
	for host, want := range map[string]string{
		"Adas-MacBook-Pro.local": "adas-macbook-pro", "desk": "desk", "": "", "...": "", "büro_2": "b-ro-2",
		"a-very-long-name-of-a-computer": "a-very-long-name-of-a-co",
	} {
		got := DeviceName(host)
		if got != want || checkOptionalDeviceName(got) != nil {
			t.Errorf("%q became %q, want %q", host, got, want)
		}
	}
}
