package sshd

import (
	"crypto/rand"
	"crypto/rsa"
	"net"
	"testing"

	"golang.org/x/crypto/ssh"
)

func TestSHA1AlgorithmsAreRejected(t *testing.T) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	signer, err := ssh.NewSignerFromKey(key)
	if err != nil {
		t.Fatal(err)
	}
	sha1Signer, err := ssh.NewSignerWithAlgorithms(signer.(ssh.AlgorithmSigner), []string{ssh.KeyAlgoRSA})
	if err != nil {
		t.Fatal(err)
	}
	mac := func(name string) ssh.Config {
		return ssh.Config{Ciphers: []string{ssh.CipherAES128CTR}, MACs: []string{name}}
	}
	for name, c := range map[string]struct {
		client   ssh.ClientConfig
		accepted bool
	}{
		"defaults":      {accepted: true},
		"hmac-sha2-256": {client: ssh.ClientConfig{Config: mac(ssh.HMACSHA256)}, accepted: true},
		"hmac-sha1":     {client: ssh.ClientConfig{Config: mac(ssh.HMACSHA1)}},
		"hmac-sha1-96":  {client: ssh.ClientConfig{Config: mac(ssh.InsecureHMACSHA196)}},
		"key exchange":  {client: ssh.ClientConfig{Config: ssh.Config{KeyExchanges: []string{ssh.InsecureKeyExchangeDH14SHA1}}}},
		"host key":      {client: ssh.ClientConfig{HostKeyAlgorithms: []string{ssh.KeyAlgoRSA}}},
		"user key":      {client: ssh.ClientConfig{Auth: []ssh.AuthMethod{ssh.PublicKeys(sha1Signer)}}},
	} {
		t.Run(name, func(t *testing.T) {
			ln, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer ln.Close()
			server := (&login{}).config(signer)
			server.PublicKeyCallback = func(ssh.ConnMetadata, ssh.PublicKey) (*ssh.Permissions, error) { return nil, nil }
			go func() {
				if nc, err := ln.Accept(); err == nil {
					if conn, _, _, err := ssh.NewServerConn(nc, server); err == nil {
						_ = conn.Wait()
					}
				}
			}()
			c.client.HostKeyCallback = ssh.FixedHostKey(signer.PublicKey())
			if c.client.Auth == nil {
				c.client.Auth = []ssh.AuthMethod{ssh.PublicKeys(signer)}
			}
			conn, err := ssh.Dial("tcp", ln.Addr().String(), &c.client)
			if err == nil {
				conn.Close()
			}
			if accepted := err == nil; accepted != c.accepted {
				t.Errorf("accepted = %v (%v), want %v", accepted, err, c.accepted)
			}
		})
	}
}
