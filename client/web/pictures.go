package web

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"net/http"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/refusal"
	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

// pictureCacheBytes limits the profile pictures that a gateway keeps in memory.
const pictureCacheBytes = 16 << 20

// pictureCache holds profile pictures by the hash in their URL.
type pictureCache struct {
	mu    contain.Mutex
	data  map[string][]byte
	bytes int
}

func (c *pictureCache) get(hash string) []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.data[hash]
}

// put adds a picture, and removes arbitrary others to make room for it.
func (c *pictureCache) put(hash string, picture []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.data == nil {
		c.data = map[string][]byte{}
	}
	c.bytes += len(picture) - len(c.data[hash])
	c.data[hash] = picture
	for other, data := range c.data {
		if c.bytes <= pictureCacheBytes {
			break
		}
		c.bytes -= len(data)
		delete(c.data, other)
	}
}

// servePicture sends a user's current profile picture to a browser that is signed in. The URL is the same for all users,
// so that they can share rendered rows, and changes with the picture.
func (h *Handler) servePicture(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Security-Policy", filePolicy)
	w.Header().Set("Cross-Origin-Resource-Policy", "same-origin")
	cluster := h.accessFor(w, r, anyUser)
	if cluster == nil {
		return
	}
	user, hash := r.PathValue("user"), r.PathValue("hash")
	var picture []byte
	if h.profiles.Get(user).Picture == hash {
		picture = h.pictures.get(hash)
	}
	if picture == nil {
		ctx, cancel := context.WithTimeout(r.Context(), chat.PageTimeout)
		defer cancel()
		var err error
		if picture, err = cluster.Picture(ctx, user); err != nil {
			h.failTransfer(w, err)
			return
		}
		if sum := sha256.Sum256(picture); !strings.HasPrefix(hex.EncodeToString(sum[:]), hash) {
			http.NotFound(w, r)
			return
		}
		h.pictures.put(hash, picture)
	}
	setFileHeaders(w.Header(), comms.File{Name: user, Size: int64(len(picture)), SHA256: hash}, picture)
	w.Header().Set("Cache-Control", "private, max-age=86400, immutable")
	if _, err := w.Write(picture); err != nil {
		h.opts.Logger.Debug("cannot send a profile picture", "err", err)
	}
}

// servePictureUpload makes the request's body the user's profile picture.
func (h *Handler) servePictureUpload(w http.ResponseWriter, r *http.Request) {
	cluster := h.accessFor(w, r, r.URL.Query().Get("user"))
	if cluster == nil {
		return
	}
	picture, err := io.ReadAll(http.MaxBytesReader(w, r.Body, comms.MaxPictureSize))
	if err != nil {
		http.Error(w, "the picture is larger than the limit of "+comms.FormatSize(comms.MaxPictureSize), http.StatusRequestEntityTooLarge)
		return
	}
	extendDeadlines(w, 2*chat.PageTimeout)
	ctx, cancel := context.WithTimeout(r.Context(), chat.PageTimeout)
	defer cancel()
	if err := setPicture(ctx, cluster, picture); err != nil {
		h.failTransfer(w, err)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

// setPicture joins the personal room, as a transferLogin has not, and stores the picture there.
func setPicture(ctx context.Context, cluster *client.Session, picture []byte) error {
	err := cluster.Join(ctx, comms.PersonalRoom(cluster.User()), nil)
	if refusal.Code(err) == comms.CodeJoined {
		err = nil
	}
	if err != nil {
		return err
	}
	return cluster.SetPicture(ctx, picture)
}

// refreshProfile loads the user's profile after the page has uploaded a picture, perhaps to another gateway.
func (s *session) refreshProfile() {
	login, profiles := s.chat.Session(), s.st.Profiles
	s.effects.Request(func(ctx context.Context) func() {
		profiles.Fetch(ctx, login, login.User()) //nolint:errcheck // the cache also refreshes itself
		return func() {}
	})
}
