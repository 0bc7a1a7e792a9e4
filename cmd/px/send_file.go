package main

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/filetransfer"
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
	case source == "-" && c.String("file-name") == "":
		return nil, cmdline.Usagef("--file - requires a name for the file; add --file-name NAME")
	case source == "":
		return nil, cmdline.Usagef("--file requires a path; to send standard input as a file, use --file - --file-name NAME")
	}
	if err := rejectCombination(c, "file", "whole"); err != nil {
		return nil, err
	}
	file := &pipe.File{Name: cmp.Or(c.String("file-name"), path.Base(filepath.ToSlash(source)))}
	file.CaptionInInput = slices.Equal(c.Args().Slice(), []string{"-"})
	if err := checkCaption(c, file); err != nil {
		return nil, err
	}
	file.Progress, file.Uploaded = fileProgress(c)
	switch {
	case isFileInInput(c):
		file.Open = func(server comms.ServerInfo) (io.ReadSeekCloser, error) {
			return filetransfer.Spool(c.App.Reader, server)
		}
	default:
		info, err := os.Stat(source)
		if err != nil {
			return nil, err
		}
		if info.IsDir() {
			return nil, fmt.Errorf("%s is a directory; pack it into an archive first", source)
		}
		file.Open = func(server comms.ServerInfo) (io.ReadSeekCloser, error) { return openSeekable(source, info, server) }
	}
	if err := comms.CheckFileName(file.Name); err != nil {
		if c.String("file-name") != "" {
			return nil, cmdline.Usagef("--file-name: %s", err)
		}
		return nil, cmdline.Usagef("%s (--file-name sets the name)", err)
	}
	return file, nil
}

// isFileInInput reports whether standard input has the content of the file to share.
func isFileInInput(c *cli.Context) bool {
	return c.String("file") == "-" || remoteUserFrom(c.Context) != nil
}

// checkCaption rejects a command line whose text cannot have the effect that the user intends.
func checkCaption(c *cli.Context, file *pipe.File) error {
	words := c.Args().Slice()
	isNoOtherFile := func(word string) bool {
		info, err := os.Stat(word)
		return err != nil || !info.Mode().IsRegular() || word == c.String("file")
	}
	switch {
	case file.CaptionInInput && isFileInInput(c):
		return cmdline.Usagef("standard input cannot provide both the file and its caption; pass the caption as an argument")
	case file.CaptionInInput:
		return nil
	case c.Bool("here") && !comms.MentionsHere(strings.Join(words, " ")):
		return cmdline.Usagef("with --file, --here requires a caption that contains @here")
	case c.Bool("everyone") && !comms.MentionsEveryone(strings.Join(words, " ")):
		return cmdline.Usagef("with --file, --everyone requires a caption that contains @channel or @everyone")
	case len(words) > 0 && !isFileInInput(c) && !slices.ContainsFunc(words, isNoOtherFile): // as after --file *.png
		return cmdline.Usagef("%q is a file, but would be sent as a caption; run px send once for each file. "+
			"To use a file's name as the caption, pipe it to px send --file PATH -", words[0])
	}
	return nil
}

// checkInputUnused returns an error if standard input has a caption that was not sent. px does not read that input
// unasked, because in a shell loop it may be the list of further files, and in a CI job it may never end.
func checkInputUnused(c *cli.Context, file *pipe.File) error {
	in, isLocal := c.App.Reader.(*os.File)
	if !isLocal || isFileInInput(c) || c.Args().Present() || !hasUnreadInput(in) {
		return nil
	}
	if isSameFile(in, c.String("file")) { // as with --file /dev/stdin
		return nil
	}
	err := fmt.Errorf("%q was sent, but standard input was not; to send it as the caption, end the command with -, "+
		"or to ignore it, add </dev/null", file.Name)
	if mayShareInput(in) {
		fmt.Fprintln(c.App.ErrWriter, "px: warning:", err)
		return nil
	}
	return err
}

// isSameFile reports whether path names the open file f.
func isSameFile(f *os.File, path string) bool {
	open, openErr := f.Stat()
	named, err := os.Stat(path)
	return openErr == nil && err == nil && os.SameFile(open, named)
}

// mayShareInput is false if in is known not to be the parent's standard input too. In a shell loop it is, and the loop
// must not fail.
func mayShareInput(in *os.File) bool {
	own, ownErr := in.Stat()
	parents, err := os.Stat(fmt.Sprintf("/proc/%d/fd/0", os.Getppid()))
	return ownErr != nil || err != nil || os.SameFile(own, parents)
}

// hasUnreadInput reports whether in is a pipe that has data, or a file with content that no process has begun to read.
func hasUnreadInput(in *os.File) bool {
	info, err := in.Stat()
	if err != nil || info.Mode()&os.ModeCharDevice != 0 {
		return false
	}
	if !info.Mode().IsRegular() {
		return pipeHasData(in)
	}
	offset, err := in.Seek(0, io.SeekCurrent)
	return err == nil && offset == 0 && info.Size() > 0
}

// openSeekable opens a file. It spools anything that can be read only once, such as a pipe.
func openSeekable(path string, info os.FileInfo, server comms.ServerInfo) (io.ReadSeekCloser, error) {
	f, err := os.Open(path)
	if err != nil || info.Mode().IsRegular() {
		return f, err
	}
	defer f.Close()
	return filetransfer.Spool(f, server)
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
