// Package wordsearch implements word search: the query language, and the matching that shards and clients share.
//
// Parse (query.go) reads what a user typed, and Query.Request turns it into a request. Filter (filter.go) decides
// whether a record matches a request. It folds the record's text (fold.go) and looks for each term (terms.go). KeySet
// (keys.go) tells an index which records cannot match.
//
// The client and the servers share this package. It is not a part of the SDK.
package wordsearch
