package sshd

import (
	"slices"

	"golang.org/x/crypto/ssh"
)

// restrictAlgorithms adds the host key to config and disables every algorithm that uses SHA-1. The library's defaults
// include several, and ssh.SupportedAlgorithms still includes hmac-sha1.
func restrictAlgorithms(config *ssh.ServerConfig, host ssh.Signer) {
	supported := ssh.SupportedAlgorithms()
	config.KeyExchanges, config.Ciphers = supported.KeyExchanges, supported.Ciphers
	config.MACs = slices.DeleteFunc(supported.MACs, func(mac string) bool { return mac == ssh.HMACSHA1 })
	config.PublicKeyAuthAlgorithms = supported.PublicKeyAuths
	if signer, ok := host.(ssh.AlgorithmSigner); ok {
		// This succeeds only for an RSA key, which would otherwise also sign with ssh-rsa.
		if sha2, err := ssh.NewSignerWithAlgorithms(signer, []string{ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256}); err == nil {
			host = sha2
		}
	}
	config.AddHostKey(host)
}
