// Package s3store keeps uploaded files in an S3 bucket, as objects named PREFIX/FOLDER/ROOM/HASH.
//
// It uses only what all S3 servers have: PutObject in one part with Content-MD5 and a signed SHA-256, GetObject with a
// range, HeadObject, DeleteObject and ListObjectsV2. It contacts no host except the configured one, so it has no support
// for instance roles.
package s3store
