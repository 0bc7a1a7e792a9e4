package profile

import (
	"errors"
	"os"
	"path/filepath"
	"strings"

	"positivity-exchange/comms"
)

// lastRoutersPath returns the file with the routers of a user's last login, or of this device's if user is empty.
// Releases up to 0.10.0 use only the device's file.
func lastRoutersPath(user string) string {
	if user == "" {
		return filepath.Join(stateHome(), "routers")
	}
	return filepath.Join(stateHome(), "last-routers", fileName(strings.ToLower(user)))
}

// LastRouters returns the comma-separated router addresses and the trust setting that SaveRouters saved for a user. For
// an empty or new name, it returns those of this device's last login. Both are empty if nothing was saved.
func LastRouters(user string) (routers, trust string) {
	b, _ := os.ReadFile(lastRoutersPath(user)) // a missing file means no routers
	if len(b) == 0 && user != "" {
		return LastRouters("")
	}
	routers, trust, _ = strings.Cut(string(b), "\n")
	return strings.TrimSpace(routers), strings.TrimSpace(trust)
}

// SaveRouters saves the routers of a successful login for the next start. user is empty for a guest without a name.
// trust is the path of a CA certificate file, TrustSystem, or "" for no TLS.
func SaveRouters(user string, routers []string, trust string) error {
	path := lastRoutersPath(user)
	if err := makeDir(filepath.Dir(path)); err != nil {
		return err
	}
	content := []byte(strings.Join(routers, ",") + "\n" + trust + "\n")
	return errors.Join(os.WriteFile(path, content, 0o600), os.WriteFile(lastRoutersPath(""), content, 0o600))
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
