package payload

import (
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlimit"
)

func TestStatedLimits(t *testing.T) {
	read := func(head string, body func(n int) string) func(int) error {
		return func(n int) error {
			_, err := Read(post(head), []byte(body(n)))
			return err
		}
	}
	zeros := func(n int) string { return "[0" + strings.Repeat(",0", n-1) + "]" }
	testlimit.Check(t, []testlimit.Limit{
		{"levels of JSON", 32, "32 levels", read("/", func(n int) string { return strings.Repeat(`{"a":`, n) + "0" + strings.Repeat("}", n) })},
		{"items of an array", 5000, "5000 items", read("/", func(n int) string { return `{"a":` + zeros(n) + "}" })},
		{"values", 100_000, "100000 values", read("/", func(n int) string { // The object and each array are values too.
			return `{"a":[` + strings.Repeat(zeros(999)+",", 99) + zeros(n-99_003) + "]}"
		})},
		{"form fields", 200, "200 fields", read("/"+form, func(n int) string { return "text=a" + strings.Repeat("&a=b", n-1) })},
		{"multipart fields", 200, "200 fields", read("/"+multipartForm, func(n int) string {
			return formParts(strings.Split("name=text\r\n\r\na"+strings.Repeat("|name=a\r\n\r\nb", n-1), "|")...)
		})},
	})
}
