// Package testcert generates certificate authorities and server certificates for tests and benchmarks. Do not use
// them in production: their keys are written to a temporary directory.
package testcert
