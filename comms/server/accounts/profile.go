package accounts

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/displayname"
)

// tokenProfile is followed by DAY:CHANGES:SEQ:HASH:NAME, with @ for each space of the name. The profile is part of the
// account's entry, because deleting an account erases only the records under its key.
const tokenProfile = "profile:"

// maxProfileChanges limits a user's changes per day. Each change appends the whole entry to Room, and makes every node
// recheck its sessions.
const maxProfileChanges = 20

// pictureHashLength is how many hexadecimal digits of a picture's SHA-256 hash an entry stores.
const pictureHashLength = 32

// Profile is what an account shows to other users besides its username.
type Profile struct {
	Name       string // the display name, as returned by displayname.Normalize, or ""
	Picture    string // the first digits of the picture's SHA-256 hash, or "" for no picture
	PictureSeq uint64 // the message in the user's personal room that holds the picture

	day     int64 // the day of the user's last change, in days since 1970
	changes int   // the number of changes on that day
}

// Profile returns the account's profile. Entries hold it encoded, which needs less memory.
func (e *Entry) Profile() (p Profile) {
	var day, changes, seq string
	rest := e.encodedProfile
	for _, field := range []*string{&day, &changes, &seq, &p.Picture} {
		*field, rest, _ = strings.Cut(rest, ":")
	}
	if seq == "" {
		return Profile{}
	}
	p.Name = strings.ReplaceAll(rest, "@", " ")
	p.day, _ = strconv.ParseInt(day, 10, 64) // an invalid number becomes 0, here and below
	p.changes, _ = strconv.Atoi(changes)
	p.PictureSeq, _ = strconv.ParseUint(seq, 10, 64)
	return p
}

// setProfile stores a profile in the entry without validating it.
func (e *Entry) setProfile(p Profile) {
	e.encodedProfile = ""
	if p != (Profile{}) {
		e.encodedProfile = fmt.Sprintf("%d:%d:%d:%s:%s", p.day, p.changes, p.PictureSeq, p.Picture, strings.ReplaceAll(p.Name, " ", "@"))
	}
}

// Profile returns a user's profile. It is zero for a name that is not an account.
func (d *Directory) Profile(user string) Profile {
	e, isAccount := d.Entry(user)
	if !isAccount {
		return Profile{}
	}
	return e.Profile()
}

// CheckDisplayName normalizes a display name for user, and rejects one that reads as a reserved name or as the username
// of another account. The error is a *comms.Error.
func (d *Directory) CheckDisplayName(user, name string) (string, error) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.checkDisplayName(user, name)
}

// checkDisplayName is CheckDisplayName for a caller that holds d.mu.
func (d *Directory) checkDisplayName(user, name string) (string, error) {
	name, err := displayname.Normalize(name)
	if err != nil {
		return "", err
	}
	folded := displayname.Skeleton(name)
	if CheckNotReserved(strings.ReplaceAll(folded, " ", "")) != nil {
		return "", &comms.Error{Code: comms.CodeNameTaken, Message: "the name " + name + " is reserved; choose another"}
	}
	// Spaces count here. Otherwise the username that is suggested for a full name would make that name unique.
	if other := d.byFoldedName[Fold(folded)]; other.Claimed && !other.Deleted && other.Name != user {
		why := "the name " + name + " looks like the username @" + other.Name + "; add a last name or an initial"
		return "", &comms.Error{Code: comms.CodeNameTaken, Message: why}
	}
	return name, nil
}

// changeProfile applies comms.SetDisplayName, comms.SetPicture or comms.ClearProfile to e. The caller holds d.mu. The
// error is a *comms.Error.
func (d *Directory) changeProfile(e *Entry, c comms.ChangeName, now time.Time) (err error) {
	before := e.Profile()
	p := before
	switch {
	case !e.Claimed:
		return &comms.Error{Code: comms.CodeBadField, Message: "no account is registered as " + c.User}
	case c.Key != "" && (e.isBlocked() || e.deviceIndex(c.Key) < 0):
		return e.rejectionError(c.User)
	case c.Do == comms.ClearProfile:
		e.setProfile(Profile{day: p.day, changes: p.changes})
		return nil
	case c.Do == comms.SetPicture:
		p.PictureSeq, p.Picture, err = ParsePicture(c.Value)
	case c.Value == "":
		p.Name = ""
	case c.Value != p.Name:
		p.Name, err = d.checkDisplayName(c.User, c.Value)
	}
	if err != nil || p == before {
		return err
	}
	if today := now.Unix() / (24 * 60 * 60); p.day != today {
		p.day, p.changes = today, 0
	}
	if p.changes >= maxProfileChanges {
		why := fmt.Sprintf("a profile can be changed %d times a day; try again tomorrow", maxProfileChanges)
		return &comms.Error{Code: comms.CodeTooMany, Message: why}
	}
	p.changes++
	e.setProfile(p)
	return nil
}

// movePicture applies comms.MovePicture, unless the user has changed the picture since the shard read it.
func (e *Entry) movePicture(c comms.ChangeName, _ time.Time) error {
	seq, hash, err := ParsePicture(c.Value)
	if p := e.Profile(); hash == p.Picture && seq > p.PictureSeq {
		p.PictureSeq = seq
		e.setProfile(p)
	}
	return err
}

// ParsePicture parses the value of comms.SetPicture, and returns the hash as a Profile holds it. The error is a
// *comms.Error.
func ParsePicture(value string) (seq uint64, hash string, err error) {
	if value == "" {
		return 0, "", nil
	}
	number, hash, _ := strings.Cut(value, ":")
	seq, err = strconv.ParseUint(number, 10, 53)
	if err != nil || seq == 0 || len(hash) != 64 || strings.Trim(hash, "0123456789abcdef") != "" {
		return 0, "", &comms.Error{Code: comms.CodeBadField, Message: `a picture must be given as "SEQ:SHA256"`}
	}
	return seq, hash[:pictureHashLength], nil
}
