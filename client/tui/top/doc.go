// Package top shows operators a cluster as it runs. It does not know how a router is asked or a shard drained: its caller does.
//
// A second walked through: Run has Options.Look ask for a report, and picture.take notes how it differs from those before: which
// rooms have moved, which shards have come and gone. view.page makes sections of the picture, layout gives each its share of
// the rows, and draw puts them on the screen. A key changes the view. If that opens a shard, a room or a person, the next
// report is asked for at once.
//
// The files use one another in this order: words.go writes numbers, lines.go and layout.go arrange text, picture.go has what is
// known, why.go explains slow rooms, ring.go, tables.go and pages.go say what is shown, view.go takes keys, and run.go has the
// terminal and the goroutines: one reads keys, one asks, and one for each drain. Run waits for all.
package top
