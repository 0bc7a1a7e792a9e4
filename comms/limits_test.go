package comms

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlimit"
)

func TestStatedLimits(t *testing.T) {
	number := func(line string) func(int) error {
		return func(n int) error {
			_, err := DecodeCommand(fmt.Appendf(nil, line, n))
			return err
		}
	}
	length := func(line string) func(int) error {
		return func(n int) error {
			_, err := DecodeCommand(fmt.Appendf(nil, line, strings.Repeat("a", n)))
			return err
		}
	}
	testlimit.Check(t, []testlimit.Limit{
		{"room name", 64, "1 to 64", length(`{"_ct":"join_room","r":"%s"}`)},
		{"username", 32, "1 to 32", length(`{"_ct":"hello","v":1,"u":"%s"}`)},
		{"account name", 31, "at most 31", func(n int) error { return CheckOwnName(strings.Repeat("a", n)) }},
		{"device name", 24, "1 to 24", length(`{"_ct":"hello","v":1,"device":"%s"}`)},
		{"content", 16 << 10, "16384", length(`{"_ct":"send_message","r":"go","c":"%s"}`)},
		{"ID", 64, "1 to 64", length(`{"_ct":"send_message","r":"go","c":"x","id":"%s"}`)},
		{"tag", 64, "1 to 64", length(`{"_ct":"facts","r":"go","tag":"%s"}`)},
		{"topic", 512, "512", length(`{"_ct":"create_room","r":"go","d":"%s"}`)},
		{"title", 256, "256", length(`{"_ct":"set","r":"go","key":"title","val":"%s"}`)},
		{"time zone", 64, "not a time zone", length(`{"_ct":"set","r":"@ada","key":"timezone","val":"%s"}`)},
		{"saved state", 16 << 10, "16384", length(`{"_ct":"set","r":"@ada","key":"visit","val":"%s"}`)},
		{"search text", 512, "512", length(`{"_ct":"search_room","r":"go","n":1,"c":"%s"}`)},
		{"slow mode", 3600, "3600", number(`{"_ct":"set","r":"go","key":"slow","val":"%d"}`)},
		{"page of history", 500, "1 to 500", number(`{"_ct":"history","r":"go","n":%d}`)},
		{"page of search results", 500, "1 to 500", number(`{"_ct":"search_room","r":"go","c":"x","n":%d}`)},
		{"page of rooms", 500, "1 to 500", number(`{"_ct":"list_rooms","n":%d}`)},
		{"list of threads", 500, "1 to 500", number(`{"_ct":"threads","r":"go","from":1,"to":%d}`)},
		{"number above 2^53", 0, "9007199254740992", func(n int) error {
			_, err := DecodeCommand(fmt.Appendf(nil, `{"_ct":"ping","n":%d}`, 1<<53+int64(n)))
			return err
		}},
		{"messages in one deletion", 100, "100", func(n int) error {
			key := "m.1"
			for seq := 2; seq <= n; seq++ {
				key += fmt.Sprint(",", seq)
			}
			return CheckCommand(SetFact{Room: "go", Key: key})
		}},
		{"file by default", 10 << 20, "10.0 MB", func(n int) error { return ServerInfo{}.CheckFileSize(int64(n)) }},
		{"file at most", 100 << 20, "100", func(n int) error { return ServerInfo{FileLimit: 100 << 20}.CheckFileSize(int64(n)) }},
	})
}
