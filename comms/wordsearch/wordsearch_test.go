package wordsearch

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/unicode/norm"

	"positivity-exchange/comms"
)

var now = time.Date(2026, 3, 10, 12, 0, 0, 0, time.FixedZone("", 3600))

func TestMatchingInAllNormalForms(t *testing.T) {
	for _, c := range []struct{ text, matches, misses string }{ // queries are separated by |
		{"the build of main failed again", `build failed|FAILED  build |bui fail|fail*|"main failed"|“main failed”|"main fai|"main fai*"|again?`, `uild|build passed|"build failed"|"main fail"|"mai failed"`},
		{"the **build** _failed_, `go vet` too", `"build failed"|"failed go vet"|*build*|~~vet~~`, `"build vet"`},
		{"请**今天**提交 `main.go`:12", `今天提交|请今天|"请今天提交"|main.go:12|12 请今天`, "请提交|main.go:13"},
		{"*well*-known `a_b`'s 2*3*4", "well-known|known|a_b's|2*3", "ab|234"},
		{"lunch is with João", "joao|JOÃO|joáo", "joan"},
		{"Łódź Straße Ærø œuvre ﬁle Việt", "lodz strasse aero oeuvre file viet|STRAẞE", "odz"},
		{"don’t say “no”", `don't|don’t|"say no"|‘no’`, "won't"},
		{"Ο ΔΡΌΜΟΣ προς την Αθήνα", `δρομος|"δρόμος"|αθηνα|ΑΘΗΝΑ`, "θηνα"},
		{"мой новый Ёжик", "МОЙ|ежик|нов", "мои|новыи|овый"},
		{"мои за́мки", "мои|замки", "мой"},
		{"їжак", "ЇЖАК", "іжак|і"},
		{"İSTANBUL'da ılık ÇAĞRI", "istanbul|İstanbul|ILIK|ilik|cagri|çağrı", "stanbul"},
		{"昨日ビルドが失敗しました", `ビルド|失敗 昨日|"ビルド"|が|ﾋﾞﾙﾄﾞ|"ビルドが 失敗"`, "か|ヒルト|ビルト|成功"},
		{"かきをdeployした", "かき|deploy|ＤＥＰＬＯＹ", "がき|ploy"},
		{"构建失败了 สวัสดีครับ 한국어를", "失败|ครับ|한국어|국어", "하|成功"},
		{"שָׁלוֹם مُحَمَّد", "שלום محمد", "לום"},
		{"قرأت الكتاب والميزانية للمشروع في مالطا", `كتاب|الكتاب|ميزانية|مشروع|ميز|"كتاب"`, "تاب|طا|يزانية"},
		{"किताबें मेज़ पर हैं, बैठकें कल होंगी", `किताब|किताबें|बैठक|मेज|"कल"`, `ताब|किताबों|"किताब"`},
		{"புத்தகங்கள் বইগুলো", "புத்தக|বইগ", "தகங"},
		{"\u0643\u0644\u064a\u062f \u06cc\u06a9 \u06f1\u06f4\u06f0\u06f3", "\u06a9\u0644\u06cc\u062f|\u064a\u0643|1403|\u0661\u0664\u0660\u0663", "403"},
		{"use c++ and snake_case, --json :) ❤️ #12", "c++|snake_case|case|--json|json|:)|❤|#12|12", "c#|--xml|:(|#2"},
	} {
		for _, textForm := range []norm.Form{norm.NFC, norm.NFD} {
			for _, queryForm := range []norm.Form{norm.NFC, norm.NFD} {
				for queries, want := range map[string]bool{c.matches: true, c.misses: false} {
					for query := range strings.SplitSeq(queryForm.String(queries), "|") {
						text := textForm.String(c.text)
						if got := Parse(query, now).Matcher()(comms.Record{Content: text}); got != want {
							t.Errorf("%+q in %+q: %v, want %v", query, text, got, want)
						}
						var indexed KeySet
						indexed.Add(comms.Record{Content: text})
						isMissing := func(key uint64) bool { return !slices.Contains(indexed.Keys, key) }
						if want && slices.ContainsFunc(NewFilter("", Parse(query, now).Words).Keys(), isMissing) {
							t.Errorf("an index would not find %+q in %+q", query, text)
						}
					}
				}
			}
		}
	}
}

func TestParseFilters(t *testing.T) {
	day := func(month time.Month, day int) int64 {
		return time.Date(2026, month, day, 0, 0, 0, 0, now.Location()).UnixMilli()
	}
	type words = comms.WordQuery
	for typed, want := range map[string]Query{
		"build FROM:@Bob  main":              {Words: words{Terms: "build main", Author: "bob"}},
		`from: from:a/b "from:bob x"`:        {Words: words{Terms: `from: from:a/b "from:bob x"`}},
		"in:#go x in:@bob":                   {Words: words{Terms: "x"}, Rooms: []string{"go", "@bob"}},
		"after:2026-01-31 before:2026-03-02": {Words: words{Since: day(2, 1), Until: day(3, 2)}},
		"after:2026-01 before:today":         {Words: words{Since: day(2, 1), Until: day(3, 10)}},
		"after:yesterday before:1960":        {Words: words{Since: day(3, 10), Until: 1}},
		"before:2026-02-30":                  {Words: words{Terms: "before:2026-02-30"}, Problem: "the filter before: requires a date, as in before:2026-03-10"},
		"replies:#12 replies:x":              {Words: words{Terms: "replies:x"}, RepliesTo: 12},
		"has:LINK has:file has:x on:push":    {Words: words{Terms: "has:x on:push", Link: true, File: true}},
		"on:yesterday":                       {Words: words{Since: day(3, 9), Until: day(3, 10)}},
		"on:2026-13":                         {Words: words{Terms: "on:2026-13"}, Problem: "the filter on: requires a date, as in on:2026-03-10"},
		`from:"bob" x`:                       {Words: words{Terms: "x", Author: "bob"}},
		` "" `:                               {},
	} {
		if got := Parse(typed, now); !reflect.DeepEqual(got, want) {
			t.Errorf("%q: %+v, want %+v", typed, got, want)
		}
	}
}

func TestHitsReferToTheOriginalText(t *testing.T) {
	text := "Joa\u0303o, die STRAßE: *main* failed `a.go`:1"
	var got []string
	for _, hit := range Hits(`"main failed" from:die stras joao a.go:1`, text) {
		got = append(got, text[hit.From:hit.To])
	}
	if want := []string{"Joa\u0303o", "STRAß", "main* failed", "a.go`:1"}; !reflect.DeepEqual(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func FuzzSearch(f *testing.F) {
	f.Add(`"a b" from:x é`, "@AZ[`az{ A  b É\xff")
	f.Fuzz(func(t *testing.T, typed, text string) {
		var slow []byte
		for _, r := range text {
			slow = appendDecomposed(slow, r)
		}
		if fast := appendFolded(nil, text); string(fast) != string(slow) {
			t.Errorf("folded to %q, want %q", fast, slow)
		}
		hits, q := Hits(typed, text), Parse(typed, now)
		for _, hit := range hits {
			if hit.From >= hit.To || hit.To > len(text) {
				t.Errorf("hit %v", hit)
			}
		}
		if q.Words.Terms != "" && q.Matcher()(comms.Record{Content: text}) && hits == nil {
			t.Error("a match has nothing to highlight")
		}
	})
}

func TestWordsDoNotMatchTheReferenceOfAReply(t *testing.T) {
	to := comms.Answer{User: "bob", Seq: 500}
	reply := comms.Record{Content: to.Content("lunch"), Fields: to.Fields()}
	for query, want := range map[string]bool{"bob": false, "500": false, "lunch": true, "replies:500 lunch": true} {
		if got := Parse(query, time.Now()).Matcher()(reply); got != want {
			t.Errorf("%q: got %v, want %v", query, got, want)
		}
	}
}

func TestSeveralAuthorsAndFileComments(t *testing.T) {
	records := []comms.Record{
		{User: "ada", Time: 1000, Content: "plan"},
		{User: "bob", Time: 1000, Content: "plan", Fields: comms.Fields("").WithFiles([]uint64{1})},
		{User: "cy", Time: 1000, Content: "plan"},
	}
	for typed, want := range map[string]string{
		"from:ada from:bob":              "ada bob",
		"plan from:@CY from:ada from:cy": "ada cy",
		"from:ada from:ada":              "ada",
		"from:ada from:bob other":        "",
		"has:file plan":                  "bob",
	} {
		request := Parse(typed, time.Now()).Request()
		filter := NewFilter(request.Text, request.Words)
		var found []string
		for _, r := range records {
			if filter.Matches(r) {
				found = append(found, r.User)
			}
		}
		if got := strings.Join(found, " "); got != want {
			t.Errorf("%s: got %q, want %q", typed, got, want)
		}
	}
}
