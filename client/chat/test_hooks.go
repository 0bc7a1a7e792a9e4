package chat

import (
	"time"

	"positivity-exchange/client/internal/chatprobe"
	"positivity-exchange/comms"
)

// init installs the hooks for the tests of front ends.
func init() {
	chatprobe.Of = func(c any) chatprobe.Probe { return newProbe(c.(*Controller)) }
	k := &chatprobe.Constants
	k.CachedRecords = cachedRecords
	k.HistoryPage = historyPage
	k.NoConnection = noConnection
	k.SaveEvery = saveEvery
	k.StoreReadMaxDelay = storeReadMaxDelay
	k.SendReadEvery = sendReadEvery
	k.AwayAfter = awayAfter
	k.RelistInterval = relistInterval
	k.SearchDebounce = searchDebounce
}

func newProbe(c *Controller) chatprobe.Probe {
	return chatprobe.Probe{
		Resume:         c.restoreAndLogIn,
		LogIn:          c.logIn,
		LoginFailed:    c.handleLoginFailure,
		LoginNumber:    &c.login.number,
		RoomsAreListed: &c.login.roomsListed,
		RoomsListedAt:  &c.roomsListed,
		Session:        &c.session,
		SessionEvents:  &c.sessionEvents,
		EndSession:     c.endSession,
		Welcome: func(notice string, isNew bool) {
			c.login = loginAttempt{accountNotice: notice, showWelcome: isNew, roomsListed: true}
			c.printAccountNotice()
		},
		OpenFirst:       c.openInitialRoom,
		OpenRoom:        c.openRoom,
		HandleJoinError: c.handleJoinError,
		Evict:           c.forgetPrivateRoom,
		ReadPersonal:    c.loadPersonalRoom,

		ActiveAt:    &c.attention.lastInputAt,
		StaleInput:  &c.staleInput,
		ApplyConfig: c.applyConfig,
		ShowError:   c.showError,
		PrintResult: c.printResult,
		KeepEdit:    (&commands{Controller: c}).restoreRejectedEdit,
		Alerts:      c.shouldAlert,

		LoadPage:       c.history.loadPage,
		MergePage:      c.history.mergePage,
		LoadMissed:     c.history.loadMissed,
		LoadScrolled:   c.history.loadScrolled,
		LoadToFill:     c.history.loadToFillScreen,
		FillHole:       c.history.fillHole,
		FillingHole:    c.history.fillingHole,
		ReportCaughtUp: c.history.reportCaughtUp,
		FetchRole:      c.history.fetchOwnerRole,

		ShareRead:   c.reads.syncReadMarks,
		SharedMarks: c.reads.shared,
		ResetMarks: func(shared comms.Marks, now time.Time) {
			c.reads = readMarks{core: c.core}
			c.reads.mergeShared(shared, now)
		},
		InitReceipt:    c.reads.initReceipt,
		RequestReceipt: c.reads.requestReceipt,
		Received:       c.reads.confirmedState,
		Pinging:        c.reads.receipts.pinging,

		OpenProfile:  c.persist.openProfile,
		LeaveProfile: c.persist.leaveProfile,
		Profile:      c.persist.profile,
		ProfileName:  &c.persist.name,
		Save:         c.persist.save,
		Saved:        c.persist.stateToSave,
		SavedAt:      &c.persist.savedAt,
		SetCachedAt:  func(room string, at time.Time) { c.persist.cached[room] = cachedRoom{at: at} },
		SaveRemotely: func() { c.persist.saver = &remoteState{} },
		ForgetClosed: func() { c.persist, c.session = persistence{core: c.core}, nil },
	}
}
