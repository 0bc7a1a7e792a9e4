package profile

import (
	"strings"
	"testing"

	"positivity-exchange/client/internal/routercache"
)

func TestKeyFollowsOnlyTheListsOfTrustedRouters(t *testing.T) {
	type list struct{ given, routers string }
	for name, test := range map[string]struct {
		keys  []string // each has the addresses of one key
		lists []list
		at    string
		found bool // the first key is used
	}{
		"listed by the key's router":        {[]string{"a:1"}, []list{{"a:1", "a:1 b:1 c:1"}}, "b:1", true},
		"several listed":                    {[]string{"a:1"}, []list{{"a:1", "a:1 b:1 c:1"}}, "c:1 b:1", true},
		"registered at localhost":           {[]string{"localhost:1"}, []list{{"localhost:1", "a:1 b:1"}}, "a:1", true},
		"registered at a list":              {[]string{"a:1 b:1"}, []list{{"a:1 b:1", "a:1 b:1 c:1"}}, "c:1", true},
		"own key first":                     {[]string{"b:1", "a:1"}, []list{{"a:1", "a:1 b:1"}}, "b:1", true},
		"not listed":                        {[]string{"a:1"}, []list{{"a:1", "a:1 b:1"}}, "e:1", false},
		"together with one that is not":     {[]string{"a:1"}, []list{{"a:1", "a:1 b:1"}}, "e:1 b:1", false},
		"a stranger lists the key's router": {[]string{"a:1"}, []list{{"e:1", "a:1 e:1"}}, "e:1", false},
		"a stranger may have sent the list": {[]string{"a:1"}, []list{{"a:1 e:1", "a:1 x:1"}}, "x:1", false},
		"listed by two clusters":            {[]string{"a:1", "e:1"}, []list{{"a:1", "b:1"}, {"e:1", "b:1"}}, "b:1", false},
	} {
		t.Run(name, func(t *testing.T) {
			useTempHome(t)
			for _, addrs := range test.keys {
				if _, err := MakeKey("ada", strings.Fields(addrs)); err != nil {
					t.Fatal(err)
				}
			}
			for _, l := range test.lists {
				given := strings.Fields(l.given)
				saveRouterList(t, given, routercache.File{Cluster: "C", Routers: strings.Fields(l.routers), Given: given})
			}
			want, _ := storedKey("ada", strings.Fields(test.keys[0]))
			if !test.found {
				want = nil
			}
			if got, err := Key("ada", strings.Fields(test.at)); err != nil || !got.Equal(want) {
				t.Errorf("got key %x, %v; want %x", got, err, want)
			}
			if got, err := Key("eve", strings.Fields(test.at)); err != nil || got != nil {
				t.Errorf("another user got key %x, %v", got, err)
			}
		})
	}
}

func saveRouterList(t *testing.T, given []string, f routercache.File) {
	t.Helper()
	if err := f.Write(RouterCache(given)); err != nil {
		t.Fatal(err)
	}
}

// The file has the format of release d3cbf1ff.
func TestListedRouterGetsTheKeyForLoginsButNotForNewAccounts(t *testing.T) {
	useTempHome(t)
	first, listed := []string{"a:1"}, []string{"b:1"}
	key, err := MakeKey("ada", first)
	if err != nil {
		t.Fatal(err)
	}
	saveRouterList(t, first, routercache.File{Cluster: "C", Routers: []string{"a:1", "b:1"}})
	if got, err := Key("ada", listed); err != nil || !got.Equal(key) {
		t.Errorf("a login got key %x, %v; want %x", got, err, key)
	}
	if got, err := MakeKey("ada", listed); err != nil || got.Equal(key) {
		t.Errorf("a registration got key %x, %v; want a new one", got, err)
	}
}
