package faulttest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// command runs a px command as an operator whose home directory is inside the cluster's directory.
func (c *Cluster) command(ctx context.Context, name string, flags []string, args ...string) error {
	cmd := exec.CommandContext(ctx, c.opts.Binary, slices.Concat([]string{name}, flags, args)...)
	home := filepath.Join(c.opts.Dir, "operator")
	cmd.Env = append(os.Environ(), "HOME="+home, "XDG_STATE_HOME="+home)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("px %s %s: %w: %s", name, strings.Join(args, " "), err, out)
	}
	return nil
}

// operatorFlags returns the flags for a command that needs the cluster secret.
func (c *Cluster) operatorFlags() []string {
	return []string{"--router", strings.Join(c.Routers(), ","), "--data", c.data}
}
