package rightstest

import (
	"strings"
	"testing"
)

// waysTable says who can read and post in a public room, with registration open and closed. The results are the same
// for every access method. All accounts are new, so with registration closed only owners and members post.
//
// The last column lists what happens to the user beforehand: an operator sets these values of comms.FactRole, and at
// "drop" the user gives up her own role.
const waysTable = `
                open  open  closed  closed
                read  post  read    post
owner           yes   yes   yes     yes     owner
member          yes   yes   yes     yes     member
former-member   yes   yes   yes     no      member drop
account         yes   yes   yes     no
guest           yes   yes   no      no
muted           yes   no    yes     no      muted
muted-owner     yes   no    yes     no      owner muted
muted-former    yes   no    yes     no      member muted drop
unmuted-member  yes   yes   yes     yes     member muted unmute
banned-member   no    no    no      no      member banned
banned-muted    no    no    no      no      banned muted unmute
unbanned-muted  yes   no    yes     no      member muted banned unban
`

// Guest is the user in waysTable who has no account.
const Guest = "guest"

// Drop is the value in User.Steps at which the user gives up their own role.
const Drop = "drop"

// User is a test user: a row of waysTable, with the role changes to apply and the expected access.
type User struct {
	Name  string
	Steps []string // values of comms.FactRole, or Drop

	answers []string
}

// Users returns the rows of waysTable.
func Users() (users []User) {
	for _, line := range strings.Split(strings.TrimSpace(waysTable), "\n")[2:] {
		cells := strings.Fields(line)
		users = append(users, User{Name: cells[0], answers: cells[1:5], Steps: cells[5:]})
	}
	return users
}

// Way is a method of accessing a room, such as the command line or a webhook. Read and Post try the action as the
// given user, and return an error if it is rejected.
type Way struct {
	Name         string
	Read, Post   func(user string) error // nil if the method does not support the action
	AccountsOnly bool
}

// CheckWays has every user read and post through every access method, and compares the results with waysTable.
func CheckWays(t *testing.T, registrationClosed bool, ways ...Way) {
	t.Helper()
	for _, user := range Users() {
		answers := user.answers[:2]
		if registrationClosed {
			answers = user.answers[2:]
		}
		for _, way := range ways {
			for i, try := range []func(string) error{way.Read, way.Post} {
				if try == nil || way.AccountsOnly && user.Name == Guest {
					continue
				}
				if err := try(user.Name); (err == nil) != (answers[i] == "yes") {
					t.Errorf("registration closed: %t, %s, %s, %s: got %v, want %s", registrationClosed, way.Name, user.Name, []string{"read", "post"}[i], err, answers[i])
				}
			}
		}
	}
}
