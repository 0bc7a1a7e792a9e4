package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
)

// dataFlag returns the --data flag, which names the cluster's data directory.
func dataFlag(usage string) cli.Flag { return cmdline.StringFlag("data", app.DefaultData(), usage) }

// resolveDataDir sets --data if it is empty, which happens when there is no home directory. It falls back to a
// directory below the current one, but only if that exists: otherwise every working directory would get its own
// cluster.
func resolveDataDir(c *cli.Context) error {
	if c.String("data") != "" {
		return nil
	}
	here, err := filepath.Abs(app.DataWithoutHome())
	if err == nil {
		_, err = os.Stat(here)
	}
	if err != nil {
		return cmdline.Usagef("px %s requires --data DIR or PX_DATA, because HOME is not set", c.Command.Name)
	}
	fmt.Fprintf(os.Stderr, "px: HOME is not set, so px uses an existing data directory inside the current directory; to avoid this warning, pass --data %s\n", here)
	return errors.Join(c.Set("data", here), os.Setenv(cmdline.EnvName("data"), here)) // The variable is needed if px re-executes itself.
}

// resolveDataDirEarly calls resolveDataDir for commands that always need the data directory. The other commands call
// resolveDataDir or readSecret when they need it.
func resolveDataDirEarly(c *cli.Context) error {
	switch first, _, _ := strings.Cut(c.Command.Name, " "); first {
	case "room", "user", "device", "invite", "webhook", "registration", "purge", "operator", "delete", "top", "where", "setup":
		return nil
	case "drain", "secret":
		if hasExplicitSecret(c) {
			return nil
		}
	}
	return resolveDataDir(c)
}

// withUIDHint adds the UID to the file permission errors of the commands that write to volumes. In a container, the
// image chooses that UID, so the owner of the volume does not know it.
func withUIDHint(commands []*cli.Command) []*cli.Command {
	for _, command := range commands {
		if !isServer(command) && !slices.Contains([]string{"backup", "export", "import"}, command.Name) {
			continue
		}
		action := command.Action
		command.Action = func(c *cli.Context) error {
			err := action(c)
			path, isFile := errors.AsType[*fs.PathError](err)
			switch uid := os.Getuid(); {
			case !isFile, uid <= 0: // Root switches between users, and Windows has no UIDs.
			case errors.Is(path, syscall.EACCES):
				return fmt.Errorf("%w; px runs as UID %d, so give that user access, as with chown -R %[2]d", err, uid)
			case errors.Is(path, syscall.EROFS):
				return fmt.Errorf("%w; use a volume that is writable for UID %d", err, uid)
			}
			return err
		}
	}
	return commands
}
