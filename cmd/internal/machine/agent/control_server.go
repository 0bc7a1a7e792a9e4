package agent

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/membership"
)

// serveControl serves the control port until ctx ends. A peer with neither the secret nor a token that this cluster
// has issued does not get past the TLS handshake.
func (a *Agent) serveControl(ctx context.Context) error {
	mux := http.NewServeMux()
	handle(mux, machine.Enroll, a.authorizeToken, a.handleEnroll)
	handle(mux, machine.GetSetup, a.authorizeToken, a.handleGetSetup)
	handle(mux, machine.Admit, a.keys.Verify, a.handleAdmit)
	handle(mux, machine.Remove, a.keys.Verify, a.handleRemove)
	handle(mux, machine.SetReplicas, a.keys.Verify, a.handleSetReplicas)
	handle(mux, machine.Sync, a.keys.Verify, a.handleSync)
	handle(mux, machine.SyncBrief, a.keys.Verify, a.handleSync)
	handle(mux, machine.GetCounts, a.keys.Verify, a.handleCounts)
	handle(mux, machine.List, a.keys.Verify, a.handleList)
	handle(mux, machine.SetSecret, a.keys.Verify, a.handleSetSecret)
	handle(mux, machine.GetACME, a.keys.Verify, a.handleGetACME)
	handle(mux, machine.Identify, a.keys.Verify, func(*http.Request, struct{}) (string, error) { return a.Self().Name, nil })
	handle(mux, machine.HasCaughtUp, a.keys.Verify, func(*http.Request, struct{}) (bool, error) { return a.HasCaughtUp(), nil })
	handle(mux, machine.Survey, a.keys.Verify, a.handleSurvey)
	handle(mux, machine.HasFile, a.keys.Verify, a.handleHasFile)
	config := a.keys.TLS()
	config.VerifyConnection = func(state tls.ConnectionState) error {
		if _, err := machine.PeerToken(state, a.keys.Secret().Present); err == nil { // An expired token is rejected later, so that its user learns why.
			return nil
		}
		return a.keys.Verify(state)
	}
	server := a.newControlServer(ctx, mux)
	a.watchHandshakes(server, config)
	defer context.AfterFunc(ctx, func() { server.Close() })()
	return fmt.Errorf("control port: %w", server.Serve(tls.NewListener(a.control, config)))
}

func (a *Agent) newControlServer(ctx context.Context, handler http.Handler) *http.Server {
	return &http.Server{
		Handler: handler, ReadTimeout: 10 * time.Second, IdleTimeout: time.Minute,
		BaseContext: func(net.Listener) context.Context { return ctx }, ErrorLog: slog.NewLogLogger(a.logger.Handler(), slog.LevelDebug),
	}
}

// handle registers the handler of an endpoint. authorize runs for each request, because a connection may outlive the
// secret with which it was opened.
func handle[Request, Reply any](mux *http.ServeMux, endpoint machine.Endpoint[Request, Reply], authorize func(tls.ConnectionState) error, handler func(*http.Request, Request) (Reply, error)) {
	mux.HandleFunc("POST "+string(endpoint), func(w http.ResponseWriter, r *http.Request) {
		var request Request
		var reply Reply
		err := authorize(*r.TLS)
		if err != nil {
			w.Header().Set("Connection", "close")
		} else if err = json.NewDecoder(http.MaxBytesReader(w, r.Body, machine.MaxMessage)).Decode(&request); err == nil {
			reply, err = handler(r, request)
		}
		if err == nil {
			err = json.NewEncoder(w).Encode(reply)
		}
		if _, rejected := errors.AsType[*machine.RejectedError](err); rejected {
			http.Error(w, err.Error(), machine.StatusRejected)
		} else if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	})
}

func (a *Agent) authorizeToken(state tls.ConnectionState) error {
	token, err := machine.PeerToken(state, a.keys.Secret().Present)
	if err == nil {
		err = token.CheckExpiry(time.Now())
	}
	return machine.Reject(err)
}

// handleSetSecret writes a step of a rotation to the secret file. The nodes and the store reload it from there.
func (a *Agent) handleSetSecret(_ *http.Request, secret membership.Secret) (struct{}, error) {
	file := membership.SecretFile(a.cfg.Data, a.cfg.SecretFile, a.cfg.Secret)
	own := a.keys.Secret()
	switch {
	case secret.Equal(own):
		return struct{}{}, nil
	case file == "":
		return struct{}{}, machine.Reject(errors.New("this machine's secret comes from the variable PX_SECRET, which px cannot change"))
	case !machine.Overlap(secret, own):
		return struct{}{}, machine.Reject(errors.New("this machine has missed a step of a secret rotation, so it cannot accept the new secret: copy the current secret file to this machine"))
	}
	return struct{}{}, machine.Reject(secret.Save(file))
}

func (a *Agent) handleGetSetup(r *http.Request, req machine.JoinRequest) (machine.Setup, error) {
	if old, ok := a.roster().Find(req.Replaces); ok && old.Stage == machine.Removed {
		return machine.Setup{}, machine.Reject(fmt.Errorf("machine %s is already replaced or removed: to add a machine, omit --replaces", old.Name))
	}
	if req.Replaces != "" { // A wrong name must be noticed before px setup changes the new machine.
		if err := a.checkJoin(r.Context(), machine.JoinRequest{Replaces: req.Replaces}); err != nil {
			return machine.Setup{}, err
		}
	}
	if a.opts.Setup == nil {
		return machine.Setup{}, nil
	}
	setup, err := a.opts.Setup()
	return setup, machine.Reject(err)
}

func (a *Agent) handleGetACME(_ *http.Request, path string) (machine.ACMEFile, error) {
	dir := os.DirFS(filepath.Join(a.cfg.Data, machine.ACMEDir)) // It rejects paths that lead out of the directory.
	info, err := fs.Stat(dir, path)
	if errors.Is(err, fs.ErrNotExist) {
		return machine.ACMEFile{}, nil
	}
	if err != nil {
		return machine.ACMEFile{}, err
	}
	content, err := fs.ReadFile(dir, path)
	return machine.ACMEFile{Content: content, Age: time.Since(info.ModTime())}, err
}
