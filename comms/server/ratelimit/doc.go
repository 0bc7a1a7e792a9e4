// Package ratelimit implements a token bucket, which allows a burst followed by a steady rate. The caller decides
// whether to delay or reject what exceeds the limit.
package ratelimit
