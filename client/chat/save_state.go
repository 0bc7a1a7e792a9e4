package chat

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/client/textio"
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
	*core
	reads       *readMarks                           // decides which read positions are saved
	runDetached func(work func(ctx context.Context)) // runs a final save that may outlive the controller
	fetched     *remoteState                         // the saved state that the last login found; nil for guests and local users

	saver           saver            // the open storage (the profile or remote field); nil if none is open, as for a guest
	profile         *profile.Profile // local storage, including the room cache; nil for remote users
	remote          *remoteState     // storage in the cluster; nil for local users
	name            string           // name of the open profile: user@place, where place identifies the cluster
	readOnlyErr     error            // why the profile is not writable; nil if it is
	rejectedProfile string           // name of the profile whose username the routers reject; empty if none
	saveErrs        error            // errors from saving previously open profiles
	lastSaved       state.Saved      // the state last loaded or saved

	savedAt   time.Time             // time of the last save; zero: save after the next frame
	savedText string                // text form of the last saved state, to detect changes
	failure   string                // the save error last shown to the user; empty after a successful save
	cached    map[string]cachedRoom // by room name; a zero value: the room is cached but not yet loaded
}

// cachedRoom describes the cache entry of one room.
type cachedRoom struct {
	first uint64    // the records before this sequence number have been removed
	last  uint64    // the room's newest sequence number when it was cached
	at    time.Time // when the room was cached; zero: write the room at the next save if it has changed
}

// openProfile opens a user's profile for a place (a cluster), restores its saved state, and reports whether there was
// any.
func (d *persistence) openProfile(place, name string) bool {
	var problems []string
	if lost := d.leaveProfile(); lost != nil {
		problems = append(problems, lost.Error())
	}
	d.name, d.savedText, d.st.User = name+"@"+place, "", name
	if d.readOnlyErr = nil; d.opts.Remote {
		d.remote = d.fetched
		d.saver = d.remote
	} else {
		d.profile, d.readOnlyErr = profile.Open(d.name)
		d.saver = d.profile
	}
	unusable := d.readOnlyErr != nil && !errors.Is(d.readOnlyErr, profile.ErrInUse)
	saved, err := d.saver.Load()
	if errors.Is(d.readOnlyErr, profile.ErrInUse) { // The other client sends these, unless the user takes them back there.
		saved.Outbox, saved.NotSent = nil, nil
	}
	if d.readOnlyErr = cmp.Or(d.readOnlyErr, err); d.readOnlyErr != nil {
		problems = append(problems, d.readOnlyErr.Error())
	}
	if unusable {
		problems = append(problems, "drafts and unsent messages will not be saved")
	}
	if d.lastSaved = saved; len(problems) > 0 {
		d.Fail("%s", strings.Join(problems, "; "))
	}
	if d.profile != nil {
		for _, room := range d.profile.Rooms() {
			d.cached[room] = cachedRoom{}
		}
	}
	*d.st = d.st.Restore(saved)
	d.st.Active = saved.Active
	return saved.Active != ""
}

// leaveProfile saves and closes the open profile, if any, and removes its rooms from the screen. A save error is
// shown now and again at exit.
func (d *persistence) leaveProfile() (lost error) {
	if d.saver == nil {
		return nil
	}
	// Deselect, which removes any /delete command for the selected message from the draft. The draft is saved, but the
	// selection is not.
	d.selection.Select(0)
	if lost = d.save(true); lost != nil {
		d.saveErrs = errors.Join(d.saveErrs, lost)
		d.Fail("%v", lost)
	}
	d.closeProfile()
	d.st.RoomList, d.st.Typed = d.st.Empty(), state.Typed{Killed: d.st.Killed}
	clear(d.cached)
	return lost
}

// closeProfile stops saving. The user's drafts and messages stay on the screen.
func (d *persistence) closeProfile() {
	if d.profile != nil {
		if err := d.profile.Close(); err != nil {
			d.opts.Logger.Warn("cannot close the local profile (saved drafts and cached messages)", "err", err)
		}
	}
	d.saver, d.profile, d.remote, d.name = nil, nil, nil, ""
}

// save saves any changes if saveEvery has passed or final is set. It returns an error only if final is set and text
// that the user wrote is lost.
func (d *persistence) save(final bool) (err error) {
	if d.saver == nil || !final && time.Since(d.savedAt) < saveEvery {
		return nil
	}
	d.savedAt = time.Now()
	saved, failed := d.stateToSave(), d.readOnlyErr
	if text := fmt.Sprintf("%+v", saved); d.readOnlyErr == nil && text != d.savedText {
		if failed = d.saver.Save(saved); failed == nil {
			d.savedText, d.lastSaved = text, saved
		} else {
			d.savedText = "" // force another save, since the failed one may have been partial
		}
		d.reportSave(failed)
	}
	if d.readOnlyErr == nil && d.profile != nil {
		d.saveCache(final)
	}
	if written := saved.DescribeUnsaved(d.lastSaved); final && failed != nil && written != "" {
		return fmt.Errorf("cannot save %s: %w", written, failed)
	}
	return nil
}

// notSaved is the prefix of the notice about a failed save.
const notSaved = "your input is not saved: "

// reportSave shows why a save has failed. It shows each error only once, because a notice hides the status line, and
// removes the notice after a successful save. A sent message that is too large to save is not reported while its
// acknowledgement is still expected, since it needs no saving once the shard has stored it.
func (d *persistence) reportSave(failed error) {
	switch {
	case failed == nil:
		if d.failure = ""; strings.HasPrefix(d.st.Notice, notSaved) {
			d.st.Notice = ""
		}
	case errors.Is(failed, errNoSpace) && d.st.HasPending() && d.st.Unsent() == 0:
	case failed.Error() != d.failure:
		d.failure = failed.Error()
		d.Fail("%s%s", notSaved, d.failure)
	}
}

// stateToSave returns the state to restore at the next start.
func (d *persistence) stateToSave() state.Saved {
	saved := d.reads.confirmedState().Save()
	saved.Outbox = slices.DeleteFunc(saved.Outbox, func(m state.SavedMessage) bool { return d.deviceOutbox.has(m.ID) })
	if d.opts.Remote {
		saved.Settings = d.config.Text()
		saved = d.st.ForCluster(saved, d.lastSaved.Active)
	}
	return saved
}

// UnsentText returns the lines about unsent messages and unfinished commands that are printed at exit.
func (c *Controller) UnsentText() (text string) {
	next := "px client"
	switch {
	case c.opts.RunsCluster:
		next = "px up"
	case c.opts.Remote:
		next = "login"
	}
	var restored pending.Tracker
	restored.Restore(c.st.Save().NotSent)
	for _, one := range restored.NotSent()[len(c.st.Pending.NotSent()):] {
		text += textio.OneLine(one.String())
		resumes := one.Resumes || one.Change != (comms.Fact{}) || (one.Message != "" && !restored.Withholds(one))
		if c.persist.saver != nil && resumes {
			text += " (the next " + next + " will send it)"
		}
		text += "\n"
	}
	return text + c.unsentMessagesText(next) + c.unsavedText()
}

// unsavedText returns the line about the drafts and rejected messages of a guest, for whom nothing is saved.
func (c *Controller) unsavedText() string {
	saved := c.st.Save()
	saved.NotSent = c.st.Pending.NotSent()
	saved.Outbox = slices.DeleteFunc(saved.Outbox, func(m state.SavedMessage) bool { return m.Failed == "" })
	lost := saved.DescribeUnsaved(state.Saved{})
	if lost == "" || c.persist.saver != nil || c.opts.Demo != nil {
		return ""
	}
	return "lost, because nothing is saved for guests: " + lost + "\n"
}

func (c *Controller) unsentMessagesText(next string) string {
	n := 0
	for _, r := range c.st.Rooms {
		n += len(c.st.Unacknowledged(r))
	}
	switch {
	case n == 0:
		return ""
	case !slices.ContainsFunc(c.st.Rooms, c.keepsMessages) && !c.opts.RunsCluster:
		return "the server will post " + state.Plural(n, "waiting message") + " when slow mode allows it\n"
	case c.persist.saver == nil || c.opts.Demo != nil: // nothing is saved for guests or demos
		return fmt.Sprintf("unsent messages lost: %d\n", n)
	case n == 1:
		return "1 message is not sent yet: the next " + next + " will send it\n"
	default:
		return fmt.Sprintf("%d messages are not sent yet: the next %s will send them\n", n, next)
	}
}

// keepsMessages reports whether a room has messages that wait for anything but slow mode.
func (c *Controller) keepsMessages(r *state.Room) bool {
	return r.HasPending() && !c.st.LeavesToSlowMode(r)
}

// saveCache writes changed rooms to the cache. If final is set it writes all of them, and otherwise one per call, so
// that it does not delay the next key press. It removes rooms that the user has left from the cache, because the client
// no longer learns when messages are deleted in them.
func (d *persistence) saveCache(final bool) {
	for name := range d.cached {
		if r := d.st.Room(name); r == nil || r.Place == 0 {
			delete(d.cached, name)
			if err := d.profile.ForgetRoom(name); err != nil {
				d.Fail("%v", err)
			}
		}
	}
	rooms := slices.Clone(d.st.Rooms)
	// Put first the rooms that were never cached or have an edited message.
	slices.SortStableFunc(rooms, func(r, other *state.Room) int {
		return d.cached[r.Name].at.Compare(d.cached[other.Name].at)
	})
	for _, r := range rooms {
		d.trimCache(r)
		done := d.cached[r.Name]
		if r.Place == 0 || r.Last == done.last || !final && d.savedAt.Sub(done.at) < cacheEvery {
			continue
		}
		records := withoutExpired(r.Records(cachedRecords), r.First)
		if len(records) == 0 {
			continue
		}
		d.cached[r.Name] = cachedRoom{r.First, r.Last, d.savedAt}
		if err := d.profile.SaveRoom(r.Name, records, r.Last); err != nil {
			d.opts.Logger.Warn("cannot save a room's messages to the local cache", "room", r.Name, "err", err)
		}
		if !final {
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
func (d *persistence) loadCache(name string) {
	r := d.st.Room(name)
	if d.profile == nil || len(r.Lines) > 0 {
		return
	}
	records, head, err := d.profile.LoadRoom(name)
	if err != nil {
		d.Fail("%v", err)
	}
	if len(records) > 0 {
		*d.st = d.st.WithHistory(name, comms.HistoryPage{Room: name, Records: records, Head: head})
		// The zero time makes the room be cached again after the first page has been fetched, since that page may edit
		// cached messages.
		d.cached[name] = cachedRoom{last: head}
	}
}

// openProfileOf opens a user's profile for a place (the profile's identifier for a cluster). If that cluster rejected
// the previous username, the drafts and unsent messages move to the new profile, and are no longer sent under the old
// name.
func (d *persistence) openProfileOf(place, name string) {
	before, refusedHere := d.st.Save(), false
	before.User, refusedHere = strings.CutSuffix(d.rejectedProfile, "@"+place)
	if refusedHere {
		*d.st = d.st.FailInherited("written before you logged in as " + name)
	}
	d.openProfile(place, name)
	if refusedHere {
		saved := d.lastSaved.Inherit(before)
		d.st.RoomList = d.st.Empty()
		*d.st = d.st.Restore(saved)
		d.st.Active = saved.Active
	}
}
