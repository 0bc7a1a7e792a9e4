package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/ops/setup"
	"positivity-exchange/cmd/internal/service"
)

// The configuration file and the system user of the package.
const (
	packageConfig = setup.ConfigFile
	packageUser   = "px"
)

// isAdministrative reports whether a command manages a cluster, instead of running a server or chatting.
func isAdministrative(command *cli.Command) bool {
	return cmdline.FindFlag(command, "data") != nil && !isServer(command) && command.Name != "demo"
}

// loadPackageConfig makes sudo px COMMAND manage the packaged server: it applies that server's configuration, unless
// root has a cluster of its own or names one. It must run before the command's flags are parsed.
func loadPackageConfig(c *cli.Context) error {
	if os.Geteuid() != 0 {
		return nil
	}
	command := c.App.Command(c.Args().First())
	if command == nil || !isAdministrative(command) || !exists(packageConfig) {
		return nil
	}
	isNamed := func(flag string) bool { return cmdline.FlagValue(command, flag, c.Args().Tail(), os.Getenv) != "" }
	namesCluster := slices.ContainsFunc([]string{"data", "env-file", "store", "secret-file"}, isNamed)
	if command.Name != "setup" && (namesCluster || os.Getenv("PX_SECRET") != "" || exists(app.DefaultData())) {
		return nil
	}
	variables, err := cmdline.ReadEnvFile(packageConfig)
	if err != nil {
		return err
	}
	if isNamed("router") { // That router may have other TLS settings.
		delete(variables, "PX_TLS")
		delete(variables, "PX_TLS_CA")
	}
	config := setup.Config{Values: variables, Commands: c.App}
	for _, f := range storageAccessFlags() { // They may be in an option line instead of a variable.
		name := f.Names()[0]
		if value := config.NodeFlag(name); value != "" && name != "log-level" {
			variables[cmdline.EnvName(name)] = value
		}
	}
	c.App.Metadata[unitConfigKey] = config
	return cmdline.SetDefaults(variables)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// sudoHint returns advice for a user who has no cluster, on a host with the package.
func sudoHint() string {
	if os.Geteuid() == 0 || !exists(packageConfig) {
		return ""
	}
	return ". To manage the server of " + packageConfig + ", run the command with sudo"
}

// switchToDataOwner makes root act as the user who owns a cluster's files, because the servers could not use files
// that root creates among them. Afterwards, use service.AsCaller for the files that the command line names.
func switchToDataOwner(dir string) error {
	// The directory's own owner proves nothing: a container that runs as root may use a volume of another user.
	for _, name := range []string{"cluster.json", machine.FileName} {
		if path := filepath.Join(dir, name); exists(path) {
			return service.SwitchToOwner(path)
		}
	}
	if isPackageData(dir) {
		return service.SwitchToOwner(dir)
	}
	return nil
}

// checkingAsServiceUser makes root run a server's --check-config with the permissions that the server will have.
func checkingAsServiceUser(action cli.ActionFunc) cli.ActionFunc {
	return func(c *cli.Context) error {
		if !c.Bool("check-config") || c.String("data") == "" || service.IsSwitched() {
			return action(c)
		}
		dir := c.String("data")
		err := switchToDataOwner(dir)
		if isPackageData(dir) && !exists(dir) { // No unit has started yet.
			err = service.SwitchToUser(packageUser)
		}
		if err == nil {
			err = action(c)
		}
		if service.IsSwitched() && errors.Is(err, fs.ErrPermission) {
			err = fmt.Errorf("%w; the server runs as the system user with UID %d, so give that user access", err, os.Geteuid())
		}
		return cmp.Or(service.SwitchBack(), err)
	}
}

// isPackageData reports whether px runs as root, and dir is the data directory of the package.
func isPackageData(dir string) bool {
	if os.Geteuid() != 0 {
		return false
	}
	variables, err := cmdline.ReadEnvFile(packageConfig)
	return err == nil && filepath.Clean(variables["PX_DATA"]) == filepath.Clean(dir) && filepath.IsAbs(dir)
}

// createPackageData gives the package's user an empty data directory, as the first start of a unit would. It does
// nothing for other directories.
func createPackageData(dir string) error {
	if !isPackageData(dir) {
		return nil
	}
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("data directory: %w", err)
	}
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != "lost+found" }) {
		return nil
	}
	return createForPackageUser(dir, func() error { return os.MkdirAll(dir, 0o700) })
}

// createForPackageUser creates the parent directories of path, calls create, and gives path to the package's user.
func createForPackageUser(path string, create func() error) error {
	account, err := user.Lookup(packageUser)
	if err != nil {
		return fmt.Errorf("cannot create %s for the system user %s: %w; see px help install", path, packageUser, err)
	}
	uid, uidErr := strconv.Atoi(account.Uid)
	gid, gidErr := strconv.Atoi(account.Gid)
	if err := errors.Join(uidErr, gidErr, os.MkdirAll(filepath.Dir(path), 0o755), create()); err != nil {
		return fmt.Errorf("cannot create %s: %w", path, err)
	}
	return os.Chown(path, uid, gid)
}
