package room

import "testing"

// TestMessagesKeepTheirOrderAndAppearOnce covers rejections, lost connections and resends. A rejection never removes
// a user from the room. See scenario.play for the notation.
func TestMessagesKeepTheirOrderAndAppearOnce(t *testing.T) {
	runScenarios(t, Limits{}, map[string][2]string{
		"the log refuses the first":              {"a1 batch a2 refused a3 a1+ a2+ a3+ store", "a-1 a-2 a-3 1 2 3"},
		"one was not even queued":                {"a1:full a2 a3 a1+ a2+ a3+ store", "a-1 a-2 a-3 1 2 3"},
		"one was not queued, and then the first": {"a1 batch a2:full a3 refused a2+ a1+ a2+ a3+ store", "a-2 a-3 a-1 a-2 1 2 3"},
		"the next one comes twice before it":     {"a1 batch refused a2 a2+ a1+ a2+ store", "a-1 a-2 a-2 1 2"},
		"others go on":                           {"a1 x1 batch a2 refused x2 x1+ x2+ a1+ a2+ store", "a-1 x-1 a-2 x-2 1 2 1 2"},

		"a repeat is known":                              {"a1 store a1+ a2 store", "1 a=1 2"},
		"a repeat is found in the log":                   {"a1 store forget a1+ a2 store", "1 a=1 2"},
		"a repeat has another text":                      {"a1 store a1* forget a1* a2 store", "1 a!1 a!1 2"},
		"a repeat waits already":                         {"a1 a1+ batch a1+ ok a1+", "1 a=1"},
		"the log cannot be searched":                     {"a1 store forget a2+:full a3+ a2+ a3+ store", "1 a-2 a-3 2 3"},
		"the client learns meanwhile that it is stored":  {"a1 store forget a1+:full a2+ a3+ a2+ a3+ store", "1 a-1 a-2 a-3 2 3"},
		"the client learns that of two":                  {"a1 a2 store forget a1+:full a2+ a3+ a4+ a3+ a4+ store", "1 2 a-1 a-2 a-3 a-4 3 4"},
		"the client learns that of all that it has said": {"a1 store forget a1+:full a2 a2+ store", "1 a-1 a-2 2"},

		"an old one is repeated among those refused": {"a1 store forget a2 batch a3 a1+:full a2+ a3+ a1+ a4 a2+ refused a3+ a1+ a4+ a2+ a3+ a4+ store", "1 a-1 a-2 a-3 a=1 a-4 a-2 a-3 a-3 a-1 a-4 2 3 4"},

		"an old one comes between two that were refused": {"a1 store forget a2+ a3 batch a2+ refused a1+ a3+ a2+ a3+ store", "1 a-2 a-3 a-1 a-3 2 3"},

		"a stored one is repeated behind those refused": {"a1 store forget a1+:full a2 a3 a1+ a4 a2+ a3+ a4+ store", "1 a-1 a-2 a-3 a=1 a-4 2 3 4"},

		"the next connection repeats what waits":          {"a1 batch b1+ b2 ok store", "a out 1 2"},
		"that is refused":                                 {"a1 batch a2 b1+ refused b2+ b1+ b2+ store", "a out b-1 a-2 b-2 1 2"},
		"the former one is read late":                     {"a1 batch b1+ b2+ refused a2 b1+ b2+ store", "a out b-1 b-2 a!2 1 2"},
		"the former one is read after the next":           {"a> b1 batch a1 refused a2 b1+ b2+ store", "a out b-1 a!2 1 2"},
		"somebody leaves before a refusal":                {"a1 batch a2 a< refused b1+ b2+ store", "a-1 a-2 1 2"},
		"a client that gives its id is in the room once":  {"p1 store q> forget p1+ q1+", "1 p out p!1 q=1"},
		"what it has said over the former one is refused": {"p1 batch p2 q> refused q1+ q2+ store", "p out p-1 p-2 1 2"},
	})
}
