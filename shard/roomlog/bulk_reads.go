package roomlog

import "context"

// A scan can keep a machine busy that also reads rooms for waiting users, so logs need to tell the two apart.

type bulkKey struct{}

// AsBulk returns a context whose reads belong to a scan. A log may delay them in favor of other reads.
func AsBulk(ctx context.Context) context.Context { return context.WithValue(ctx, bulkKey{}, true) }

// IsBulk reports whether a context derives from AsBulk.
func IsBulk(ctx context.Context) bool { return ctx.Value(bulkKey{}) != nil }
