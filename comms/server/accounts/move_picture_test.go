package accounts

import (
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
)

func TestMovePictureYieldsToTheUsersChange(t *testing.T) {
	hash := strings.Repeat("a", 64)
	for name, c := range map[string]struct {
		profile Profile
		want    uint64
	}{
		"unchanged":      {Profile{Picture: hash[:pictureHashLength], PictureSeq: 1}, 300},
		"replaced":       {Profile{Picture: "b", PictureSeq: 299}, 299},
		"uploaded again": {Profile{Picture: hash[:pictureHashLength], PictureSeq: 301}, 301},
		"removed":        {Profile{}, 0},
	} {
		var e Entry
		e.setProfile(c.profile)
		if err := e.movePicture(comms.ChangeName{Value: "300:" + hash}, time.Time{}); err != nil || e.Profile().PictureSeq != c.want {
			t.Errorf("%s: got %+v, %v; want message %d", name, e.Profile(), err, c.want)
		}
	}
}
