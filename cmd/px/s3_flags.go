package main

import (
	"crypto/rand"
	"fmt"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/comms/server/filestore/s3store"
)

// Servers, and the commands that open their storage, need the same access to the S3 bucket.

// s3SecretVariable has no flag, because other users of a host can read command lines.
const s3SecretVariable = "PX_S3_SECRET_KEY"

func s3Flags() []cli.Flag {
	return cmdline.Group("S3",
		cmdline.StringFlag("s3-url", "", "`URL` of an S3 bucket for uploaded files, in the form https://HOST/BUCKET[/PREFIX]. "+
			"px uses it after px files move s3"),
		cmdline.StringFlag("s3-region", "", "`NAME` of the bucket's region (default: the one in an AWS host name, otherwise us-east-1)"),
		cmdline.StringFlag("s3-access-key", "", "`ID` of the access key for the bucket"),
		cmdline.FileFlag("s3-secret-key-file", "`FILE` with the secret key for the bucket (default: the variable "+s3SecretVariable+")"),
	)
}

func s3Config(c *cli.Context) s3store.Config {
	if c.String("s3-url") == "off" {
		return s3store.Config{}
	}
	return s3store.Config{
		URL: strings.TrimSuffix(c.String("s3-url"), "/"), Region: c.String("s3-region"),
		AccessKey: c.String("s3-access-key"), SecretKey: os.Getenv(s3SecretVariable), SecretKeyFile: c.String("s3-secret-key-file"),
	}
}

// checkS3Flags returns a usage error if the settings for a bucket are invalid or incomplete.
func checkS3Flags(c *cli.Context) error {
	if config := s3Config(c); config.URL != "" {
		if _, err := s3store.New(config); err != nil {
			return cmdline.Usagef("%v", err)
		}
	}
	return nil
}

// probeBucket returns an error if a bucket is configured, but cannot be listed.
func probeBucket(c *cli.Context) error {
	if s3Config(c).URL == "" {
		return nil
	}
	bucket, err := s3store.New(s3Config(c))
	if err != nil {
		return err
	}
	if _, err := bucket.Folder("probe").List(c.Context, ""); err != nil {
		return fmt.Errorf("%w; check --s3-url, --s3-region, the credentials and, for a private CA, SSL_CERT_FILE", err)
	}
	return nil
}

// isSameBucket reports whether a node's --s3-url leads to the bucket of this command. It stores a temporary object
// through one URL, and looks for it through the other.
func isSameBucket(c *cli.Context, url string) bool {
	config := s3Config(c)
	own, ownErr := s3store.New(config)
	config.URL = url
	other, err := s3store.New(config)
	if ownErr != nil || err != nil {
		return false
	}
	key := filestore.KeyOf("probe", "", rand.Text(), "")
	if own.Folder("probe").Put(c.Context, key, 1, strings.NewReader("x")) != nil {
		return false
	}
	defer own.Folder("probe").Delete(c.Context, key) //nolint:errcheck // the object is harmless
	_, err = other.Folder("probe").Stat(c.Context, key)
	return err == nil
}
