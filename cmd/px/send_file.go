package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/filetransfer"
	"positivity-exchange/client/profile"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/pipe"
	"positivity-exchange/comms"
)

// fileToSend returns the file that --file names, or nil without that flag. For an SSH user, the flag only provides the
// name, and the bytes come from standard input: a path would refer to the gateway's own files.
func fileToSend(c *cli.Context) (*pipe.File, error) {
	source := c.String("file")
	switch {
	case !c.IsSet("file") && c.IsSet("file-name"):
		return nil, cmdline.Usagef("--file-name requires --file")
	case !c.IsSet("file"):
		return nil, nil
	case source == "" || source == "-" && c.String("file-name") == "":
		return nil, cmdline.Usagef("--file requires a path; to send standard input as a file, use --file - --file-name NAME")
	}
	if err := rejectCombination(c, "file", "whole"); err != nil {
		return nil, err
	}
	file := &pipe.File{Name: cmp.Or(c.String("file-name"), path.Base(filepath.ToSlash(source)))}
	file.Progress, file.Uploaded = fileProgress(c)
	switch {
	case source == "-" || remoteUserFrom(c.Context) != nil:
		file.Open = func() (io.ReadSeekCloser, error) { return filetransfer.Spool(c.App.Reader) }
	default:
		info, err := os.Stat(source)
		if err != nil {
			return nil, err
		}
		if info.IsDir() {
			return nil, fmt.Errorf("%s is a directory; pack it into an archive first", source)
		}
		file.Open = func() (io.ReadSeekCloser, error) { return openSeekable(source, info) }
	}
	if err := comms.CheckFileName(file.Name); err != nil {
		return nil, cmdline.Usagef("%s; to share the file under another name, set --file-name", err)
	}
	return file, nil
}

// uploaderName returns the account that shares a file: the SSH user, else --user, else the last user of px client.
func uploaderName(c *cli.Context) (string, error) {
	if v := remoteUserFrom(c.Context); v != nil {
		if v.user == "" {
			return "", errors.New("sharing files requires an account: connect with an SSH key")
		}
		return v.user, nil
	}
	user := cmp.Or(c.String("user"), profile.LastUser())
	if user == "" {
		return "", cmdline.Usagef("sharing files requires an account: run px user register NAME, then add --user NAME")
	}
	return user, nil
}

// openSeekable opens a file. It spools anything that can be read only once, such as a pipe.
func openSeekable(path string, info os.FileInfo) (io.ReadSeekCloser, error) {
	f, err := os.Open(path)
	if err != nil || info.Mode().IsRegular() {
		return f, err
	}
	defer f.Close()
	return filetransfer.Spool(f)
}

// fileProgress returns the functions that show a transfer's progress on standard error, and remove it. A terminal gets
// one line that is rewritten. An SSH user's terminal cannot be detected, so slow transfers print a line now and then.
func fileProgress(c *cli.Context) (show func(filetransfer.Progress), clear func()) {
	if v := remoteUserFrom(c.Context); v != nil {
		return filetransfer.Throttle(5*time.Second, func(p filetransfer.Progress) { fmt.Fprintln(v.errs, "px:", p) }), func() {}
	}
	line := cmdline.NewProgressLine(os.Stderr)
	return filetransfer.Throttle(showEvery, func(p filetransfer.Progress) { line.Set(p.String()) }), line.Clear
}
