package router

import (
	"errors"
	"maps"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/filestore"
)

// A client can verify a whole file, but not the parts that a media player or a resumed download requests. The router
// therefore verifies a file before it serves a part. A player requests many, so the result is kept for a while.

const verifiedFileLifetime = 10 * time.Minute

var errFileAltered = &comms.Error{
	Code:    comms.CodeBadContent,
	Message: "the stored file is damaged: its checksum is wrong; an operator can restore it from a backup (px help backup)",
}

// verifiedFiles remembers when files were found intact.
type verifiedFiles struct {
	mu sync.Mutex
	at map[filestore.Key]time.Time
}

func (v *verifiedFiles) has(key filestore.Key) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return time.Since(v.at[key]) < verifiedFileLifetime
}

func (v *verifiedFiles) add(key filestore.Key) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.at == nil {
		v.at = map[filestore.Key]time.Time{}
	}
	maps.DeleteFunc(v.at, func(_ filestore.Key, at time.Time) bool { return time.Since(at) >= verifiedFileLifetime })
	v.at[key] = time.Now()
}

// verifyForPart returns an error if a command requests a part of a damaged file.
func (c *conn) verifyForPart(command comms.GetFile, key filestore.Key, file comms.File) error {
	isWhole := command.Offset == 0 && command.Length == 0
	if isWhole || c.router.verified.has(key) {
		return nil
	}
	err := filestore.CopyVerified(c.ctx, &transferProgress{conn: c, reportedAt: time.Now()}, c.router.opts.Files.Store, key, file)
	if errors.Is(err, filestore.ErrDamaged) {
		c.router.logger.Error("a stored file is damaged; restore it with px import --files DIR", "file", key.Hash)
		return errFileAltered
	}
	if err == nil {
		c.router.verified.add(key)
	}
	return err
}
