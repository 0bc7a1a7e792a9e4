package source

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/unicode/norm"
)

// slackReader reads a Slack export: lists of users and channels, and for each channel a folder with one file per day.
type slackReader struct {
	*reader
	top      string              // the folder that has the lists
	byFolder map[string]*Channel // by folderKey
	pinned   map[string]bool     // by message ID
	botNames map[string]string   // by bot ID
}

type slackUser struct {
	ID           string
	Name         string
	RealName     string `json:"real_name"`
	Deleted      bool
	IsBot        bool `json:"is_bot"`
	IsRestricted bool `json:"is_restricted"`
	IsSingle     bool `json:"is_ultra_restricted"`
	IsStranger   bool `json:"is_stranger"`
	Profile      struct {
		RealName string `json:"real_name"`
		Email    string
		Title    string
	}
}

type slackChannel struct {
	ID             string
	Name           string
	Created        scalar
	Creator        string
	IsArchived     bool `json:"is_archived"`
	IsPrivate      bool `json:"is_private"`
	IsGroupMessage bool `json:"is_mpim"`
	IsDirect       bool `json:"is_im"`
	Members        []string
	Topic, Purpose struct{ Value string }
	Pins           []struct{ ID scalar }
}

// slackFolders returns the folders that have a list of channels, outermost first.
func slackFolders(a *Archive) (folders []string) {
	for _, name := range a.documents() {
		if path.Base(name) == "channels.json" && !isSlackUpload(name) {
			folders = append(folders, path.Dir(name))
		}
	}
	slices.SortStableFunc(folders, func(a, b string) int { return len(a) - len(b) })
	return folders
}

// isSlackUpload reports whether a file was uploaded by a user, and so is not a part of the history.
func isSlackUpload(name string) bool {
	return strings.Contains("/"+name, "/__uploads/") ||
		path.Base(path.Dir(name)) == "attachments" && strings.HasPrefix(path.Base(name), "F")
}

func readSlack(base *reader) error {
	folders := slackFolders(base.archive)
	switch {
	case slices.ContainsFunc(folders, func(folder string) bool { return path.Base(path.Dir(folder)) == "teams" }):
		return errors.New("this is an export of a whole Enterprise Grid organization, which px cannot import: export each workspace separately")
	case len(folders) > 1:
		return fmt.Errorf("there are several Slack exports, in %q and %q: import one at a time", folders[0], folders[1])
	case len(folders) == 0:
		return base.wrongFormat("channels.json")
	case base.archive.single != "":
		return errors.New("channels.json is only a part of a Slack export: import the zip file, or the whole folder")
	}
	r := &slackReader{reader: base, top: folders[0], byFolder: map[string]*Channel{}, pinned: map[string]bool{}, botNames: map[string]string{}}
	if err := r.readUsers(); err != nil {
		return err
	}
	for _, list := range []struct {
		name   string
		access Access
	}{{"channels.json", Public}, {"groups.json", Private}, {"mpims.json", Direct}, {"dms.json", Direct}} {
		if err := r.readChannels(list.name, list.access); err != nil {
			return err
		}
	}
	return r.readFolders()
}

func (r *slackReader) readUsers() error {
	name := r.archive.find(path.Join(r.top, "users.json"), path.Join(r.top, "org_users.json"))
	if name == "" {
		return r.wrongFormat("users.json")
	}
	return readList(r.reader, name, func(_ position, u *slackUser, flaw string) error {
		if flaw != "" || u.ID == "" {
			return errors.New(cmp.Or(flaw, "the user has no ID"))
		}
		user := &User{ID: u.ID, Name: u.Name, RealName: cmp.Or(u.Profile.RealName, u.RealName), Email: u.Profile.Email}
		user.Job = u.Profile.Title
		switch {
		case u.IsBot || u.ID == slackbotID:
			user.Inactive = inactiveBot
		case u.Deleted:
			user.Inactive = inactiveDeactivated
		}
		user.IsGuest = u.IsRestricted || u.IsSingle || u.IsStranger
		r.Users[u.ID] = user
		return nil
	})
}

const slackbotID = "USLACKBOT"

// readChannels reads one of the lists of channels, if the export has it.
func (r *slackReader) readChannels(list string, access Access) error {
	name := r.archive.find(path.Join(r.top, list))
	if name == "" {
		return nil
	}
	return readList(r.reader, name, func(_ position, c *slackChannel, flaw string) error {
		if flaw != "" || c.ID == "" {
			return errors.New(cmp.Or(flaw, "the channel has no ID"))
		}
		channel := &Channel{
			ID: c.ID, Name: c.Name, Access: access, Archived: c.IsArchived, Admins: []string{c.Creator}, Members: c.Members,
			Created: slackTime(c.Created), Topic: convertSlack(cmp.Or(c.Topic.Value, c.Purpose.Value)),
		}
		// Other programs that write this format put all kinds of channel in one list.
		if c.IsGroupMessage || c.IsDirect {
			channel.Access = Direct
		} else if c.IsPrivate {
			channel.Access = max(access, Private)
		}
		for _, pin := range c.Pins {
			r.pinned[c.ID+"."+string(pin.ID)] = true
		}
		r.Channels[c.ID] = channel
		return nil
	})
}

// folderKey makes folder names comparable across file systems. Windows removes dots at the end.
func folderKey(name string) string {
	if !utf8.ValidString(name) {
		return name
	}
	return strings.TrimRight(strings.ToLower(norm.NFC.String(name)), ". ")
}

// garbledNames returns what programs make of a folder's name. Slack's zip files do not declare that names are UTF-8, so
// they are often unpacked in a legacy encoding, and Windows uses such an encoding when it packs them again.
func garbledNames(name string) (names []string) {
	for _, legacy := range []*charmap.Charmap{
		charmap.CodePage437, charmap.CodePage850, charmap.CodePage852, charmap.CodePage866,
		charmap.Windows1252, charmap.ISO8859_1, charmap.Macintosh,
	} {
		if decoded, err := legacy.NewDecoder().String(name); err == nil && decoded != name {
			names = append(names, decoded)
		}
		if encoded, err := legacy.NewEncoder().String(name); err == nil && encoded != name {
			names = append(names, encoded)
		}
	}
	return names
}

// indexFolders fills byFolder. Exact names take precedence over garbled ones.
func (r *slackReader) indexFolders() error {
	ids := slices.Sorted(maps.Keys(r.Channels))
	for _, id := range ids {
		for _, name := range append(garbledNames(r.Channels[id].Name), id) {
			r.byFolder[folderKey(name)] = r.Channels[id]
		}
	}
	exact := map[string]*Channel{}
	for _, id := range ids {
		c := r.Channels[id]
		key := folderKey(cmp.Or(c.Name, id))
		if other := exact[key]; other != nil && other.Access != c.Access {
			return fmt.Errorf("the channels %s and %s share the folder %q, but only one is private: remove one from its list", other.ID, id, c.Name)
		}
		exact[key] = c
	}
	maps.Copy(r.byFolder, exact)
	return nil
}

// readFolders reads the files of all days.
func (r *slackReader) readFolders() error {
	if err := r.indexFolders(); err != nil {
		return err
	}
	found, unlisted := map[*Channel]bool{}, map[string]bool{}
	for _, name := range r.archive.documents() {
		inner, inside := strings.CutPrefix(name, r.top+"/")
		folder, _, inFolder := strings.Cut(inner, "/")
		if !inside && r.top != "." || !inFolder || isSlackUpload(name) {
			continue
		}
		channel := r.byFolder[folderKey(folder)]
		found[channel] = true
		if channel == nil && !unlisted[folder] {
			unlisted[folder] = true
			r.report(fmt.Sprintf("the folder %q belongs to no listed channel", folder))
		}
		err := readList(r.reader, name, func(at position, m *slackMessage, flaw string) error {
			switch {
			case channel == nil:
				return r.skip(skipUnlisted)
			case flaw != "":
				return r.malformed(at, flaw)
			}
			return r.addMessage(at, channel, m)
		})
		if err != nil && (channel != nil || !errors.Is(err, errWrongShape)) {
			return err
		}
	}
	r.addUnlistedPartners(found)
	return r.checkGarbled(found, unlisted)
}

// addUnlistedPartners adds the users of direct conversations whom users.json omits, such as Slackbot.
func (r *slackReader) addUnlistedPartners(found map[*Channel]bool) {
	for _, c := range r.Channels {
		for _, member := range c.Members {
			if c.Access == Direct && found[c] && member != "" {
				r.slackUser(member)
			}
		}
	}
}

// checkGarbled returns an error if a channel's folder probably has a name that garbledNames does not predict.
func (r *slackReader) checkGarbled(found map[*Channel]bool, unlisted map[string]bool) error {
	isSpecial := func(c rune) bool { return c >= utf8.RuneSelf || c == '?' }
	for _, folder := range slices.Sorted(maps.Keys(unlisted)) {
		isCanvas := strings.HasPrefix(folder, "FC:") || strings.HasPrefix(folder, "FC_")
		isGarbled := strings.ContainsFunc(folder, isSpecial) || strings.Contains(folder, "#U") || strings.Contains(folder, "__")
		for _, c := range r.Channels {
			if isGarbled && !isCanvas && !found[c] && strings.ContainsFunc(c.Name, isSpecial) {
				return fmt.Errorf("the channel %q has no folder, and the folder %q has no channel; unpacking may have changed "+
					"the name, so import Slack's original zip file, or rename or remove that folder", c.Name, folder)
			}
		}
	}
	return nil
}

// slackTime parses a time such as "1452837318.000003". It returns the zero time for other text.
func slackTime(ts scalar) time.Time {
	whole, fraction, _ := strings.Cut(string(ts), ".")
	seconds, badSeconds := strconv.ParseUint(whole, 10, 40)
	micros, badMicros := strconv.ParseUint((fraction + "000000")[:6], 10, 32)
	if badSeconds != nil || badMicros != nil || seconds == 0 {
		return time.Time{}
	}
	return time.Unix(int64(seconds), int64(micros)*1000)
}
