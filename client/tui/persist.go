package tui

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

const (
	saveEvery     = 2 * time.Second  // minimum interval between saves
	cacheEvery    = 30 * time.Second // minimum interval between cache writes for one room
	cachedRecords = 200              // records cached per room
)

// saver stores the state between runs.
type saver interface {
	Load() (state.Saved, error)
	Save(state.Saved) error
}

// persistence tracks where the state is saved and what has been saved.
type persistence struct {
	saver     saver            // profile or remote; nil: neither is open, or the user is a guest
	profile   *profile.Profile // local storage, including the room cache; nil for remote users
	remote    *remoteState     // storage in the cluster; nil for local users
	name      string           // profile name, user@place; see profile.Place
	blocked   error            // why the profile is not writable; nil if it is
	refused   string           // name of the profile whose username the routers reject; empty if none
	lost      error            // errors from saving previously open profiles
	lastSaved state.Saved      // the state last loaded or saved

	savedAt   time.Time             // time of the last save; zero: save after the next frame
	savedText string                // text form of the last saved state, to detect changes
	failure   string                // the save error last shown to the user; empty after a successful save
	cached    map[string]cachedRoom // by room name; a zero value: the room is cached but not yet loaded
}

// cachedRoom describes the cache entry of one room.
type cachedRoom struct {
	last uint64    // the room's newest sequence number when it was cached
	at   time.Time // when it was cached; zero: write at the next save if it has changed
}

// openProfile opens a user's profile for a place (a cluster), restores its saved state, and reports whether there was
// any.
func (a *app) openProfile(place, name string) bool {
	var problems []string
	if lost := a.leaveProfile(); lost != nil {
		problems = append(problems, lost.Error())
	}
	d := &a.persist
	d.name, d.savedText, a.st.User = name+"@"+place, "", name
	if d.blocked = nil; a.opts.Terminal != nil {
		d.remote = a.login.remote
		d.saver = d.remote
	} else {
		d.profile, d.blocked = profile.Open(d.name)
		d.saver = d.profile
	}
	unusable := d.blocked != nil && !errors.Is(d.blocked, profile.ErrInUse)
	saved, err := d.saver.Load()
	if d.blocked = cmp.Or(d.blocked, err); d.blocked != nil {
		problems = append(problems, d.blocked.Error())
	}
	if unusable {
		problems = append(problems, "nothing you write is saved")
	}
	if d.lastSaved = saved; len(problems) > 0 {
		a.Say("%s", strings.Join(problems, "; "))
	}
	if d.profile != nil {
		for _, room := range d.profile.Rooms() {
			d.cached[room] = cachedRoom{}
		}
	}
	a.st = a.st.Restore(saved)
	a.st.Active = saved.Active
	return saved.Active != ""
}

// leaveProfile saves and closes the open profile, if any, and removes its rooms from the screen. A save error is
// shown now and again at exit.
func (a *app) leaveProfile() (lost error) {
	d := &a.persist
	if d.saver == nil {
		return nil
	}
	a.selectMessage(0) // drop a pending delete command, since the selection is not restored
	if lost = a.save(true); lost != nil {
		d.lost = errors.Join(d.lost, lost)
		a.Say("%v", lost)
	}
	a.closeProfile()
	a.st.RoomList, a.st.Sent = a.st.Empty(), nil
	clear(d.cached)
	return lost
}

// closeProfile stops saving. The user's drafts and messages stay on the screen.
func (a *app) closeProfile() {
	d := &a.persist
	if d.profile != nil {
		if err := d.profile.Close(); err != nil {
			a.opts.Logger.Warn("close the profile", "err", err)
		}
	}
	d.saver, d.profile, d.remote, d.name = nil, nil, nil, ""
}

// save saves any changes if saveEvery has passed or end is set. It returns an error only if end is set and text that
// the user wrote is lost.
func (a *app) save(end bool) (err error) {
	d := &a.persist
	if d.saver == nil || !end && time.Since(d.savedAt) < saveEvery {
		return nil
	}
	d.savedAt = time.Now()
	saved, failed := a.saved(), d.blocked
	if text := fmt.Sprintf("%+v", saved); d.blocked == nil && text != d.savedText {
		if failed = d.saver.Save(saved); failed == nil {
			d.savedText, d.lastSaved = text, saved
		} else {
			d.savedText = "" // the save may have been partial
		}
		a.reportSave(failed)
	}
	if d.blocked == nil && d.profile != nil {
		a.saveCache(end)
	}
	if written := saved.DescribeUnsaved(d.lastSaved); end && failed != nil && written != "" {
		return fmt.Errorf("%s could not be kept: %w", written, failed)
	}
	return nil
}

// notSaved starts the notice about a failed save.
const notSaved = "what you write is not saved: "

// reportSave shows why a save has failed, once, because a notice hides the status line. It removes that notice after a
// successful save. A message that is too large to save is no failure while its acknowledgement is still expected.
func (a *app) reportSave(failed error) {
	d := &a.persist
	switch {
	case failed == nil:
		if d.failure = ""; strings.HasPrefix(a.st.Notice, notSaved) {
			a.st.Notice = ""
		}
	case errors.Is(failed, errNoSpace) && a.st.HasPending() && a.st.Unsent() == 0:
	case failed.Error() != d.failure:
		d.failure = failed.Error()
		a.Say("%s%s", notSaved, d.failure)
	}
}

// saved returns the state to restore at the next start.
func (a *app) saved() state.Saved {
	saved := a.received().Save()
	if a.opts.Terminal != nil {
		saved.Settings = a.opts.Config.Text()
	}
	return saved
}

// unsentText returns the line about unsent messages that is printed at exit, or "" if there are none.
func (a *app) unsentText() string {
	next := "px client"
	switch {
	case a.opts.RunsCluster:
		next = "px up"
	case a.opts.Terminal != nil:
		next = "visit"
	}
	switch n := a.st.Unsent(); {
	case n == 0:
		return ""
	case a.persist.saver == nil || a.opts.Demo != nil: // nothing is saved for guests or demos
		return fmt.Sprintf("not sent, and lost: %d of your messages\n", n)
	case n == 1:
		return "1 message is not sent yet: the next " + next + " sends it\n"
	default:
		return fmt.Sprintf("%d messages are not sent yet: the next %s sends them\n", n, next)
	}
}

// saveCache writes changed rooms to the cache: all of them if end is set, and otherwise one per call, since a key
// press may be waiting. It removes rooms that the user has left, because the client no longer learns of deletions in
// them.
func (a *app) saveCache(end bool) {
	for name := range a.persist.cached {
		if r := a.st.Room(name); r == nil || r.Place == 0 {
			delete(a.persist.cached, name)
			if err := a.persist.profile.ForgetRoom(name); err != nil {
				a.Say("%v", err)
			}
		}
	}
	rooms := slices.Clone(a.st.Rooms)
	slices.SortStableFunc(rooms, func(r, other *state.Room) int { // never-written and edited rooms first
		return a.persist.cached[r.Name].at.Compare(a.persist.cached[other.Name].at)
	})
	for _, r := range rooms {
		done := a.persist.cached[r.Name]
		if r.Place == 0 || r.Last == done.last || !end && a.persist.savedAt.Sub(done.at) < cacheEvery {
			continue
		}
		records := r.Records(cachedRecords)
		if len(records) == 0 {
			continue
		}
		a.persist.cached[r.Name] = cachedRoom{r.Last, a.persist.savedAt}
		if err := a.persist.profile.SaveRoom(r.Name, records, r.Last); err != nil {
			a.opts.Logger.Warn("save a room", "room", r.Name, "err", err)
		}
		if !end {
			return
		}
	}
}

// invalidateCache schedules a room for the next cache write if m edits or deletes a message. Otherwise a killed
// client would show the old text at its next start.
func (d *persistence) invalidateCache(m client.Message) {
	fact, _ := m.Fields.Fact()
	_, changes := fact.Messages()
	if _, cached := d.cached[m.Room]; cached && changes {
		d.cached[m.Room] = cachedRoom{}
	}
}

// loadCache fills a room that has no lines yet from the cache.
func (a *app) loadCache(name string) {
	r := a.st.Room(name)
	if a.persist.profile == nil || len(r.Lines) > 0 {
		return
	}
	records, head, err := a.persist.profile.LoadRoom(name)
	if err != nil {
		a.Say("%v", err)
	}
	if len(records) > 0 {
		a.st = a.st.WithHistory(name, comms.HistoryPage{Room: name, Records: records, Head: head})
		a.persist.cached[name] = cachedRoom{last: head} // rewrite after the first page, which may contain edits
	}
}
