package tui

import (
	"positivity-exchange/client/chat"
	"positivity-exchange/client/internal/chatprobe"
)

// probe returns the test hooks of the app's controller.
func (a *app) probe() chatprobe.Probe { return chatprobe.Of(a.chat) }

// goTo runs /goto.
func (a *app) goTo(place string) bool { return a.chat.GoTo(place, a.Show) }

// results returns the results of the latest search.
func (a *app) results() chat.SearchResults { return a.chat.Search().Results() }

// Constants of package chat.
var (
	cachedRecords     = chatprobe.Constants.CachedRecords
	historyPage       = chatprobe.Constants.HistoryPage
	noConnection      = chatprobe.Constants.NoConnection
	saveEvery         = chatprobe.Constants.SaveEvery
	storeReadMaxDelay = chatprobe.Constants.StoreReadMaxDelay
	sendReadEvery     = chatprobe.Constants.SendReadEvery
	awayAfter         = chatprobe.Constants.AwayAfter
	relistInterval    = chatprobe.Constants.RelistInterval
	searchDebounce    = chatprobe.Constants.SearchDebounce
)
