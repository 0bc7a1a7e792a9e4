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
	saveEvery     = 2 * time.Second  // at most
	cacheEvery    = 30 * time.Second // at most, for each room
	cachedRecords = 200              // of a room
)

// saver is where the state is saved for the next start.
type saver interface {
	Load() (state.Saved, error)
	Save(state.Saved) error
}

// disk is where the state is saved, and what of it is saved already.
type disk struct {
	saver   saver            // profile or visit; nil: nothing is open, or the user is a guest
	profile *profile.Profile // on this computer, with a cache of rooms; nil: it is not the user's
	visit   *lastVisit       // in the cluster; nil: the computer is the user's
	name    string           // of the profile, user@place: see profile.Place
	blocked error            // why nothing can be saved in the profile; nil: it can
	refused string           // the profile, if routers refuse its user's name; empty: they do not
	lost    error            // what could not be saved in a profile that was open before
	kept    state.Saved      // what the profile has, as far as this client knows

	savedAt   time.Time             // when the state was saved last; zero: it is saved right after this key
	savedText string                // what was saved last, to see whether anything has changed
	failure   string                // why the last save has failed, which was said; empty: it has not
	cached    map[string]cachedRoom // what the cache has, by room name; zero: it has the room, which was not loaded yet
}

// cachedRoom is what the cache has of a room.
type cachedRoom struct {
	last uint64    // the room's newest sequence when it was written
	at   time.Time // when the room was written to the cache; zero: it is written with the next save if it has news
}

// openProfile shows what the user's last visit to a place has left, and reports whether
// there was one.
func (a *app) openProfile(place, name string) bool {
	var problems []string
	if lost := a.leaveProfile(); lost != nil {
		problems = append(problems, lost.Error())
	}
	d := &a.disk
	d.name, d.savedText, a.st.User = name+"@"+place, "", name
	if d.blocked = nil; a.opts.Terminal != nil {
		d.visit = a.login.visit
		d.saver = d.visit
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
	if d.kept = saved; len(problems) > 0 {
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

// leaveProfile saves and closes the profile, if one is open, and removes its rooms from
// the screen. What could not be saved is said now and at the end.
func (a *app) leaveProfile() (lost error) {
	d := &a.disk
	if d.saver == nil {
		return nil
	}
	a.choose(0) // a deletion that waits for Enter is not kept, since the next visit chooses nothing
	if lost = a.save(true); lost != nil {
		d.lost = errors.Join(d.lost, lost)
		a.Say("%v", lost)
	}
	a.closeProfile()
	a.st.RoomList, a.st.Sent = a.st.Empty(), nil
	clear(d.cached)
	return lost
}

// closeProfile saves nothing from now on. What the user has written stays on the screen.
func (a *app) closeProfile() {
	d := &a.disk
	if d.profile != nil {
		if err := d.profile.Close(); err != nil {
			a.opts.Logger.Warn("close the profile", "err", err)
		}
	}
	d.saver, d.profile, d.visit, d.name = nil, nil, nil, ""
}

// save saves what has changed, if it is time to, or with end in any case. It returns what
// is lost to the user.
func (a *app) save(end bool) (err error) {
	d := &a.disk
	if d.saver == nil || !end && time.Since(d.savedAt) < saveEvery {
		return nil
	}
	d.savedAt = time.Now()
	saved, failed := a.saved(), d.blocked
	if text := fmt.Sprintf("%+v", saved); d.blocked == nil && text != d.savedText {
		if failed = d.saver.Save(saved); failed == nil {
			d.savedText, d.kept = text, saved
		} else {
			d.savedText = "" // the saver may have kept a part
		}
		a.reportSave(failed)
	}
	if d.blocked == nil && d.profile != nil {
		a.saveCache(end)
	}
	if written := saved.Written(d.kept); end && failed != nil && written != "" {
		return fmt.Errorf("%s could not be kept: %w", written, failed)
	}
	return nil
}

// notSaved starts the notice about a failed save.
const notSaved = "what you write is not saved: "

// reportSave shows why a save has failed, once, because a notice hides the status line. It removes that notice after a
// successful save. A message that is too large to save is no failure while its acknowledgement is still expected.
func (a *app) reportSave(failed error) {
	d := &a.disk
	switch {
	case failed == nil:
		if d.failure = ""; strings.HasPrefix(a.st.Notice, notSaved) {
			a.st.Notice = ""
		}
	case errors.Is(failed, errNoSpace) && a.st.Waits() && a.st.Unsent() == 0:
	case failed.Error() != d.failure:
		d.failure = failed.Error()
		a.Say("%s%s", notSaved, d.failure)
	}
}

// saved returns what is to be there at the next start.
func (a *app) saved() state.Saved {
	saved := a.received().Save()
	if a.opts.Terminal != nil {
		saved.Settings = a.opts.Config.Text()
	}
	return saved
}

// unsentText is the line about messages that wait to be sent, which the terminal shows after the client.
// It is "" if none do.
func (a *app) unsentText() string {
	next := "px client"
	switch {
	case a.opts.Serves:
		next = "px up"
	case a.opts.Terminal != nil:
		next = "visit"
	}
	switch n := a.st.Unsent(); {
	case n == 0:
		return ""
	case a.disk.saver == nil || a.opts.Demo != nil: // of a guest nothing is kept, nor of a demo
		return fmt.Sprintf("not sent, and lost: %d of your messages\n", n)
	case n == 1:
		return "1 message is not sent yet: the next " + next + " sends it\n"
	default:
		return fmt.Sprintf("%d messages are not sent yet: the next %s sends them\n", n, next)
	}
}

// saveCache writes the rooms that have changed into the cache: one at a time, since a key
// press may be waiting, or with end all of them. Rooms that the user has left are removed from
// it: nothing tells this client what is deleted there.
func (a *app) saveCache(end bool) {
	for name := range a.disk.cached {
		if r := a.st.Room(name); r == nil || r.Place == 0 {
			delete(a.disk.cached, name)
			if err := a.disk.profile.ForgetRoom(name); err != nil {
				a.Say("%v", err)
			}
		}
	}
	rooms := slices.Clone(a.st.Rooms)
	slices.SortStableFunc(rooms, func(r, other *state.Room) int { // those that were never written, or have changed texts, come first
		return a.disk.cached[r.Name].at.Compare(a.disk.cached[other.Name].at)
	})
	for _, r := range rooms {
		done := a.disk.cached[r.Name]
		if r.Place == 0 || r.Last == done.last || !end && a.disk.savedAt.Sub(done.at) < cacheEvery {
			continue
		}
		records := r.Records(cachedRecords)
		if len(records) == 0 {
			continue
		}
		a.disk.cached[r.Name] = cachedRoom{r.Last, a.disk.savedAt}
		if err := a.disk.profile.SaveRoom(r.Name, records, r.Last); err != nil {
			a.opts.Logger.Warn("save a room", "room", r.Name, "err", err)
		}
		if !end {
			return
		}
	}
}

// noteChange has a room written into the cache with the next save if a record edits or deletes something
// there: a client that is killed would show the former text again at its next start.
func (d *disk) noteChange(m client.Message) {
	fact, _ := m.Fields.Fact()
	_, changes := fact.Messages()
	if _, cached := d.cached[m.Room]; cached && changes {
		d.cached[m.Room] = cachedRoom{}
	}
}

// loadCache shows what the cache has of a room that has no lines yet.
func (a *app) loadCache(name string) {
	r := a.st.Room(name)
	if a.disk.profile == nil || len(r.Lines) > 0 {
		return
	}
	records, head, err := a.disk.profile.LoadRoom(name)
	if err != nil {
		a.Say("%v", err)
	}
	if len(records) > 0 {
		a.st = a.st.WithHistory(name, comms.HistoryPage{Room: name, Records: records, Head: head})
		a.disk.cached[name] = cachedRoom{last: head} // written anew with the first page, which may have changed texts
	}
}
