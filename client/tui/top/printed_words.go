package top

// printedWords maps the screen's column names, section titles and notes to the ones that Print writes. Scripts parse
// that output, so it keeps the words of earlier releases.
var printedWords = map[string]string{
	ringLegend:            "each partition is marked with its shard, or · if unused",
	"USERS":               "PEOPLE",
	"FAULTS":              "WHAT DOES NOT WORK",
	"RECENT EVENTS":       "LATELY",
	"is not responding":   "does not answer",
	"storage errors":      "the store refuses",
	"waiting for storage": "waits for the store",
	"storage is slow":     "the store is slow",
	"throttled: ":         "too fast: ",
}

// word returns the wording for the current output. onScreen must be a key of printedWords.
func (p *model) word(onScreen string) string {
	if p.printed {
		return printedWords[onScreen]
	}
	return onScreen
}
