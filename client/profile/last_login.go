package profile

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"positivity-exchange/comms"
)

// deviceRoutersPath returns the file with the routers of this device's last login. Releases up to 0.10.0 use only this
// file, for all users.
func deviceRoutersPath() string { return filepath.Join(stateHome(), "routers") }

// userRoutersPath returns the file with the routers of a user's last login.
func userRoutersPath(user string) string {
	return filepath.Join(stateHome(), "last-routers", fileName(strings.ToLower(user)))
}

// routersFormat is the content of both files: the routers, the trust setting and an empty line. Releases up to 0.10.0
// ignore the empty line and do not write it, which is how usersOfOlderLogin recognizes their logins.
const routersFormat = "%s\n%s\n\n"

// LastRouters returns the comma-separated router addresses and the trust setting that SaveRouters saved for a user. For
// an empty or new name, it returns those of this device's last login. Both are empty if nothing was saved.
func LastRouters(user string) (routers, trust string) {
	if user != "" && !slices.Contains(usersOfOlderLogin(), strings.ToLower(user)) {
		routers, trust = readRouters(userRoutersPath(user))
	}
	if routers == "" {
		return readRouters(deviceRoutersPath())
	}
	return routers, trust
}

// SaveRouters saves the routers of a successful login for the next start. user is empty for a guest without a name.
// trust is the path of a CA certificate file, TrustSystem, or "" for no TLS.
func SaveRouters(user string, routers []string, trust string) error {
	var err error
	write := func(path, routers, trust string) {
		err = cmp.Or(err, writeRouters(path, routers, trust))
	}
	olderRouters, olderTrust := readRouters(deviceRoutersPath())
	for _, other := range usersOfOlderLogin() {
		write(userRoutersPath(other), olderRouters, olderTrust)
	}
	list := strings.Join(routers, ",")
	if user != "" {
		write(userRoutersPath(user), list, trust)
	}
	write(deviceRoutersPath(), list, trust)
	return err
}

// KeepRouters saves the routers to which a user has returned, so that another user's login cannot replace them. Unlike
// SaveRouters, it does not change what other users get.
func KeepRouters(user, routers, trust string) error {
	return writeRouters(userRoutersPath(user), routers, trust)
}

// usersOfOlderLogin returns the users who may have made this device's last login, if a release up to 0.10.0 has saved
// it without a name: those with a key for its address, and LastUser unless that user has saved other routers.
func usersOfOlderLogin() (users []string) {
	routers, trust := readRouters(deviceRoutersPath())
	content, _ := os.ReadFile(deviceRoutersPath()) // a missing file means no routers
	if routers == "" || string(content) == fmt.Sprintf(routersFormat, routers, trust) {
		return nil
	}
	for router := range strings.SplitSeq(routers, ",") {
		users = append(users, usersWithKey(router)...)
	}
	last := LastUser()
	if saved, _ := readRouters(userRoutersPath(last)); last != "" && saved == "" {
		users = append(users, last)
	}
	return users
}

func readRouters(path string) (routers, trust string) {
	b, _ := os.ReadFile(path) // a missing file means no routers
	routers, trust, _ = strings.Cut(string(b), "\n")
	return strings.TrimSpace(routers), strings.TrimSpace(trust)
}

func writeRouters(path, routers, trust string) error {
	if err := makeDir(filepath.Dir(path)); err != nil {
		return err
	}
	return os.WriteFile(path, fmt.Appendf(nil, routersFormat, strings.TrimSpace(routers), trust), 0o600)
}

// TrustSystem selects the system's CA certificates; see SaveRouters.
const TrustSystem = "system"

func lastUserPath() string { return filepath.Join(stateHome(), "user") }

// LastUser returns the user name saved by SaveUser, or "" if there is none.
func LastUser() string {
	b, err := os.ReadFile(lastUserPath())
	name := strings.TrimSpace(string(b))
	if err != nil || comms.CheckUserName(name) != nil {
		return ""
	}
	return name
}

// SaveUser saves a user name for the next start. If given is true, the name came from a flag or the configuration. It
// then does not replace a name that is already saved, because it may belong to a second user of the machine.
func SaveUser(name string, given bool) error {
	if given && LastUser() != "" {
		return nil
	}
	if err := makeDir(filepath.Dir(lastUserPath())); err != nil {
		return err
	}
	return os.WriteFile(lastUserPath(), []byte(name+"\n"), 0o600)
}
