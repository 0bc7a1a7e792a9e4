package profile

import (
	"os"
	"path/filepath"
	"strings"

	"positivity-exchange/comms"
)

func lastRoutersPath() string { return filepath.Join(stateHome(), "routers") }

// LastRouters returns the comma-separated router addresses and the trust setting saved by SaveRouters. Both are empty
// if nothing was saved.
func LastRouters() (routers, trust string) {
	b, _ := os.ReadFile(lastRoutersPath()) // a missing file means no routers
	routers, trust, _ = strings.Cut(string(b), "\n")
	return strings.TrimSpace(routers), strings.TrimSpace(trust)
}

// SaveRouters saves the routers of a successful login for the next start. trust is the path of a CA certificate file,
// TrustSystem, or "" for no TLS.
func SaveRouters(routers []string, trust string) error {
	if err := makeDir(stateHome()); err != nil {
		return err
	}
	return os.WriteFile(lastRoutersPath(), []byte(strings.Join(routers, ",")+"\n"+trust+"\n"), 0o600)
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
