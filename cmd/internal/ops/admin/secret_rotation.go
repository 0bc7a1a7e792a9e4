package admin

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
)

// RotationOptions configures a Rotation. All fields except File and Distribute are required.
type RotationOptions struct {
	File    string   // the secret file; empty if the secret comes from PX_SECRET
	Routers []string // addresses at which the operator reaches routers

	// Distribute writes the secret to the files of the other machines, after each step.
	Distribute func(context.Context, membership.Secret) error

	// SealHostKey encrypts the SSH gateway's host key with the current secret, before the former one is dropped. ask
	// sends a command to a router.
	SealHostKey func(ctx context.Context, ask func(context.Context, comms.Command) (comms.Event, error), with membership.Secret) error
}

// Rotation rotates the cluster secret in three idempotent steps: AddNext, UseNext and DropFormer. The secret file
// itself records how far the rotation has progressed.
type Rotation struct {
	client  *Client
	session *client.Session
	opts    RotationOptions

	reloadTimeout time.Duration // how long nodes may take to load a new secret
}

// NewRotation returns a rotation that replaces the secret of c. session is a router session with c.SessionOptions.
func NewRotation(c *Client, session *client.Session, opts RotationOptions) *Rotation {
	return &Rotation{client: c, session: session, opts: opts, reloadTimeout: secretReloadTimeout}
}

// RunAll runs all remaining steps. It requires a secret file that all nodes read, or RotationOptions.Distribute.
func (r *Rotation) RunAll(ctx context.Context) error {
	// No node waits for the operator to copy a file, so one that lags is probably busy, or reconnecting to storage.
	r.reloadTimeout = secretReloadTimeout + r.client.opts.Timeout
	if err := r.distribute(ctx); err != nil { // This completes an interrupted step, and finds unreachable machines before anything changes.
		return err
	}
	if r.client.secret.Former == nil {
		if err := r.AddNext(ctx); err != nil {
			return err
		}
		if err := r.UseNext(ctx); err != nil {
			return err
		}
	}
	if err := r.DropFormer(ctx); err != nil {
		return err
	}
	return r.AwaitFormerDropped(ctx)
}

// AddNext generates a new secret, which nodes then accept in addition to the current one.
func (r *Rotation) AddNext(ctx context.Context) error {
	switch {
	case r.client.secret.Former != nil:
		return errors.New("the last rotation is unfinished, so the previous secret is still accepted: run px secret drop first")
	case r.client.secret.Next != nil:
		return nil
	}
	if err := r.awaitNodeSecrets(ctx, "have reported their accepted secrets", func(string) bool { return true }); err != nil {
		return err
	}
	return r.commitStep(ctx, comms.SecretNew, membership.Secret{Present: r.client.secret.Present, Next: membership.NewSecret()})
}

// UseNext makes the new secret the current one. Nodes still accept the former secret.
func (r *Rotation) UseNext(ctx context.Context) error {
	switch {
	case r.client.secret.Former != nil:
		return nil
	case r.client.secret.Next == nil:
		return errors.New("there is no new secret yet: run px secret new first")
	}
	if err := r.AwaitNextAccepted(ctx); err != nil {
		return err
	}
	return r.commitStep(ctx, comms.SecretUse, membership.Secret{Present: r.client.secret.Next, Former: r.client.secret.Present})
}

// ticketRenewalTime is how long routers may take to send their clients tickets signed with the new secret.
const ticketRenewalTime = time.Second

// DropFormer makes nodes reject the former secret.
func (r *Rotation) DropFormer(ctx context.Context) error {
	switch {
	case r.client.secret.Next != nil:
		return errors.New("the new secret is not in use yet: run px secret use first")
	case r.client.secret.Former == nil:
		return nil
	}
	if err := r.AwaitCurrentInUse(ctx); err != nil {
		return err
	}
	if err := r.opts.SealHostKey(ctx, r.askRouter, r.client.secret); err != nil {
		return fmt.Errorf("cannot encrypt the host key of px ssh with the new secret: %w", err)
	}
	if err := r.client.resealSettings(ctx, r.session); err != nil {
		return fmt.Errorf("cannot encrypt the stored passwords with the new secret: %w", err)
	}
	if ctxtime.Sleep(ctx, ticketRenewalTime) != nil {
		return service.ErrInterrupted
	}
	return r.commitStep(ctx, comms.SecretDrop, membership.Secret{Present: r.client.secret.Present})
}

// AwaitNextAccepted waits until all nodes accept the new secret. Its error lists the lagging nodes.
func (r *Rotation) AwaitNextAccepted(ctx context.Context) error {
	next := secretFingerprint(r.client.secret.Next)
	return r.awaitNodeSecrets(ctx, "accept the new secret", func(fingerprints string) bool { return strings.Contains(fingerprints, next) })
}

// AwaitCurrentInUse waits until all nodes sign with the current secret. Its error lists the lagging nodes.
func (r *Rotation) AwaitCurrentInUse(ctx context.Context) error {
	present := secretFingerprint(r.client.secret.Present)
	return r.awaitNodeSecrets(ctx, "use the new secret", func(fingerprints string) bool { return strings.HasPrefix(fingerprints, present) })
}

// AwaitFormerDropped waits until all nodes reject the former secret. Its error lists the lagging nodes.
func (r *Rotation) AwaitFormerDropped(ctx context.Context) error {
	present := secretFingerprint(r.client.secret.Present)
	return r.awaitNodeSecrets(ctx, "have dropped the old secret", func(fingerprints string) bool { return fingerprints == present })
}

// secretFingerprint returns the fingerprint by which nodes report a secret (see comms.Keys.Secrets).
func secretFingerprint(secret []byte) string { return comms.NewKeys(secret).Secrets() }

// commitStep records a step in the cluster, and then writes the secret file. Nodes only reload the file once the cluster
// has recorded that a rotation is under way.
func (r *Rotation) commitStep(ctx context.Context, step string, secret membership.Secret) error {
	limited, cancel := context.WithTimeout(ctx, r.client.opts.Timeout)
	defer cancel()
	err := r.client.Change(limited, r.session, comms.ChangeName{
		User: comms.OperatorUser, Do: comms.ChangeSecret, Code: comms.NewKeys(r.client.secret.Present).Cluster(), Value: step + " " + app.KeysOf(secret).Secrets(),
	})
	if err == nil && r.opts.File != "" {
		err = secret.Save(r.opts.File)
	}
	if err != nil {
		return err
	}
	r.client.setSecret(secret)
	return r.distribute(ctx)
}

func (r *Rotation) distribute(ctx context.Context) error {
	if r.opts.Distribute == nil {
		return nil
	}
	return r.opts.Distribute(ctx, r.client.secret)
}

// checkFileUnchanged returns an error if another operator has changed the secret file in the meantime.
func (r *Rotation) checkFileUnchanged() error {
	if r.opts.File == "" {
		return nil
	}
	now, err := membership.ReadSecret("", r.opts.File, "")
	if err == nil && !now.Equal(r.client.secret) {
		err = errors.New("another operator is rotating the secret: px audit shows that operator and the current step")
	}
	return err
}
