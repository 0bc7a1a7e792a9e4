package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/filetransfer"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/shard/roomlog"
)

// userFiles saves the files of a user's messages for px user export.
type userFiles struct {
	c       *cli.Context
	session *client.Session
	store   filestore.Store // used instead of session by the holder of the cluster secret, who is not in the user's rooms
	unsaved int
}

// openStore gives the holder of the cluster secret access to the files, if they are wanted.
func (u *userFiles) openStore() (closeStore func(), err error) {
	if u.c.String("files") == "" {
		return func() {}, nil
	}
	log, err := openStorage(u.c)
	if err != nil {
		return nil, err
	}
	u.store = roomlog.Files(log)
	return func() { log.Close() }, nil
}

// save writes a message's file below the directory of --files, and returns its path. It returns "" without that flag, and
// after a failure, which it prints.
func (u *userFiles) save(room string, r comms.Record, file comms.File) (path string) {
	dir := u.c.String("files")
	if dir == "" {
		u.unsaved++
		return ""
	}
	path = filepath.Join(dir, filetransfer.SafeName(room), fmt.Sprint(r.Seq, "-", filetransfer.SafeName(file.Name)))
	content, err := u.read(room, r, file)
	if err == nil {
		err = service.AsCaller(dir, func() error {
			if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
				return err
			}
			return os.WriteFile(path, content, 0o600)
		})
	}
	if err != nil {
		u.unsaved++
		fmt.Fprintf(u.c.App.ErrWriter, "px: cannot save %q of message %d in %s: %v\n", file.Name, r.Seq, room, err)
		return ""
	}
	return path
}

// read returns the verified content of a message's file.
func (u *userFiles) read(room string, r comms.Record, file comms.File) ([]byte, error) {
	content := bytes.NewBuffer(make([]byte, 0, min(file.Size, accounts.MaxFileLimit)))
	if u.store == nil {
		_, err := u.session.Download(u.c.Context, room, r.Seq, content, nil)
		return content.Bytes(), err
	}
	err := filestore.CopyVerified(u.c.Context, content, u.store, filestore.KeyOf(room, r.User, r.ID, file.SHA256), file)
	return content.Bytes(), err
}

// finish reports the files that were not saved. Omitting --files is not an error.
func (u *userFiles) finish() error {
	switch {
	case u.unsaved == 0:
	case u.c.String("files") == "":
		fmt.Fprintf(u.c.App.ErrWriter, "px: warning: the export omits the content of %s; add --files DIR to include it\n", countFiles(u.unsaved))
	default:
		return fmt.Errorf("%s could not be saved; everything else was exported", countFiles(u.unsaved))
	}
	return nil
}
