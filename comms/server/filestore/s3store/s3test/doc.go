// Package s3test runs an S3 server in memory for tests.
package s3test
