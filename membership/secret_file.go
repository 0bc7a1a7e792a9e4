package membership

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"positivity-exchange/resources/atomicfile"
	"positivity-exchange/resources/textfile"
)

// ReadSecret returns the cluster's secret. It reads file if that is given. Otherwise it parses env, the value of an
// environment variable (64 hexadecimal digits or base64). If both are empty, it reads dir/secret. The error wraps
// fs.ErrNotExist if the file to read does not exist.
func ReadSecret(dir, file, env string) (secret Secret, err error) {
	file = SecretFile(dir, file, env)
	if file == "" {
		if secret, err = parseSecret(env); err != nil {
			return Secret{}, fmt.Errorf("PX_SECRET: %w", err)
		}
		return secret, nil
	}
	b, err := textfile.Read(file)
	if err != nil {
		return Secret{}, fmt.Errorf("secret: %w", err)
	}
	if secret, err = parseSecret(string(b)); err != nil {
		return Secret{}, fmt.Errorf("secret file %s: %w", file, err)
	}
	return secret, nil
}

// SecretFile returns the file that ReadSecret reads, or "" if ReadSecret takes the secret from env.
func SecretFile(dir, file, env string) string {
	if file == "" && env == "" {
		return filepath.Join(dir, "secret")
	}
	return file
}

// ExposedSecret returns the file that ReadSecret reads if users other than its owner
// can read it too, else "".
func ExposedSecret(dir, file, env string) string {
	file = SecretFile(dir, file, env)
	info, err := os.Stat(file)
	if err != nil || info.Mode().Perm()&0o044 == 0 || runtime.GOOS == "windows" { // on Windows, modes do not show who can read a file
		return ""
	}
	return file
}

// NewSecret generates a random secret.
func NewSecret() []byte {
	fresh := make([]byte, 32)
	rand.Read(fresh)
	return fresh
}

// LoadSecret is like ReadSecret, but creates dir/secret (mode 0600) if that file is needed and missing. Processes
// that do so concurrently all get the same secret. LoadSecret fails instead if a node has already run in dir: with a
// new secret, clients would see another cluster, and the stored SSH host key could not be decrypted.
func LoadSecret(dir, file, env string) (secret Secret, created bool, err error) {
	// Look for the discovery files first, because a node that is starting concurrently creates them after the secret.
	_, err = os.Stat(filepath.Join(dir, "members"))
	wasUsed := err == nil
	if secret, err = ReadSecret(dir, file, env); err == nil || file != "" || !errors.Is(err, fs.ErrNotExist) {
		return secret, false, err
	}
	if wasUsed {
		return Secret{}, false, fmt.Errorf(`%s is missing, although px has run in this directory: put the file back, `+
			`set PX_SECRET or --secret-file as before, or see "Lost cluster secret" in px help repair`, SecretFile(dir, "", ""))
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return Secret{}, false, fmt.Errorf("cannot create the data directory: %w", err)
	}
	err = writeSecret(filepath.Join(dir, "secret"), Secret{Present: NewSecret()}, os.Link)
	// os.Link fails if another process created the file first. That process's secret is then used.
	var noLink *os.LinkError
	switch made := err == nil; {
	case made, errors.Is(err, fs.ErrExist):
		secret, err = ReadSecret(dir, "", "")
		return secret, made, err
	case errors.As(err, &noLink):
		err = fmt.Errorf("%w (creating a secret requires a file system with hard links: choose another --data, or provide a secret with --secret-file)", err)
	}
	return Secret{}, false, err
}

// Save replaces the secret in a file. It preserves the file's owner and mode, because px may run as a different user
// from the one who rotates the secret.
func (s Secret) Save(file string) error {
	if real, err := filepath.EvalSymlinks(file); err == nil {
		file = real // do not replace the symlink itself
	}
	return writeSecret(file, s, func(written, file string) error {
		info, err := os.Stat(file)
		if err != nil {
			return err
		}
		return errors.Join(copyFileOwner(written, info), os.Chmod(written, info.Mode().Perm()), os.Rename(written, file))
	})
}

// writeSecret writes a temporary file in the same directory, and calls install to give it its final name. The data is
// synced first: a power failure must not leave an empty secret, with which no process could start.
func writeSecret(file string, s Secret, install func(written, file string) error) error {
	dir := filepath.Dir(file)
	tmp, err := atomicfile.WriteTemp(dir, "secret-*", s.String())
	if err != nil {
		return fmt.Errorf("secret: %w", err)
	}
	defer os.Remove(tmp)
	if err = install(tmp, file); err == nil {
		err = atomicfile.SyncDir(dir)
	}
	if err != nil {
		return fmt.Errorf("secret: %w", err)
	}
	return nil
}

// OtherSecret reports whether dir contains a secret that differs from the given one.
func OtherSecret(dir string, secret Secret) bool {
	own, err := ReadSecret(dir, "", "")
	return err == nil && !bytes.Equal(own.Present, secret.Present)
}
