package sshd

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"time"

	"golang.org/x/crypto/ssh"

	"positivity-exchange/cmd/internal/gateway"
	"positivity-exchange/cmd/internal/sealed"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

// hostKeyRetryDelay is the time between two attempts to fetch the host key while no router responds.
const hostKeyRetryDelay = time.Second

var errWrongSecret = errors.New("the cluster's SSH host key is encrypted with a different secret: pass that secret with --former-secret, or use another key with --host-key")

// HostKey returns the host key that all gateways of the cluster share; the first gateway generates it. The key is
// stored with the accounts, and is encrypted with the cluster secret because exports and backups include it.
//
// If the secret was replaced manually, pass the previous one as former, and the key is re-encrypted. HostKey retries
// while no router responds.
func (srv *Server) HostKey(ctx context.Context, former []byte) (ssh.Signer, error) {
	for warned := false; ; {
		var host ssh.Signer
		secret := srv.opts.Secret()
		list, err := gateway.ListKeys(ctx, srv.cluster.Ask, comms.OperatorUser)
		if err == nil {
			host, err = openHostKey(ctx, srv.cluster.Ask, list.Host, secret, former)
		}
		var refused *comms.Error
		switch errors.As(err, &refused); {
		case err == nil || errors.Is(err, errWrongSecret):
			return host, err
		case refused != nil && refused.Code == comms.CodeNameTaken: // Another gateway generated a key at the same time.
		case refused != nil && !comms.Retryable(refused.Code):
			return nil, err
		case !warned:
			srv.logger.Warn("waiting for a router", "err", err)
			warned = true
		}
		select {
		case <-time.After(hostKeyRetryDelay):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// SealHostKey re-encrypts the stored host key with the current secret, if it is encrypted with the former one.
// Otherwise the key would be lost with the former secret, and SSH clients would warn of an attack. ask must behave
// like app.AskAsOperator for some router.
func SealHostKey(ctx context.Context, ask func(context.Context, comms.Command) (comms.Event, error), secret membership.Secret) error {
	list, err := gateway.ListKeys(ctx, ask, comms.OperatorUser)
	if err == nil && list.Host != "" {
		_, err = openHostKey(ctx, ask, list.Host, secret, nil)
	}
	return err
}

// openHostKey decrypts the stored host key. It generates a key if none is stored, and stores the key again if it was
// encrypted with a former secret.
func openHostKey(ctx context.Context, ask gateway.AskFunc, stored string, secret membership.Secret, former []byte) (ssh.Signer, error) {
	for _, present := range [][]byte{secret.Present, secret.Next} {
		if seed, err := unseal(present, stored); err == nil {
			return ssh.NewSignerFromKey(ed25519.NewKeyFromSeed(seed))
		}
	}
	seed, err := unseal(secret.Former, stored)
	if err != nil {
		seed, err = unseal(former, stored)
	}
	if stored == "" {
		seed = make([]byte, ed25519.SeedSize)
		rand.Read(seed)
	} else if err != nil {
		return nil, errWrongSecret
	}
	change := comms.ChangeName{User: comms.OperatorUser, Do: comms.SetHostKey, Value: seal(secret.Present, seed), Code: comms.HashHostKey(stored)}
	if _, err := ask(ctx, change); err != nil {
		return nil, err
	}
	return ssh.NewSignerFromKey(ed25519.NewKeyFromSeed(seed))
}

func seal(secret, seed []byte) string { return sealed.HostKey.Seal(secret, seed) }

// unseal decrypts the output of seal. It fails if secret is nil.
func unseal(secret []byte, stored string) (seed []byte, err error) {
	seed, err = sealed.HostKey.Open(stored, secret)
	if err == nil && len(seed) != ed25519.SeedSize {
		err = errors.New("the stored SSH host key is invalid: it has the wrong length")
	}
	return seed, err
}

// ResealHostKey returns the stored host key encrypted with secret. stored must be encrypted with secret or with one of
// the secrets in former.
func ResealHostKey(stored string, former membership.Secret, secret []byte) (string, error) {
	for _, candidate := range append(former.Others(), former.Present, secret) {
		if seed, err := unseal(candidate, stored); err == nil {
			return seal(secret, seed), nil
		}
	}
	return "", errWrongSecret
}
