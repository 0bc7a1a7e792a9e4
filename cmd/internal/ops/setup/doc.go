// Package setup implements px setup, which configures and starts the server of the installed package, as root.
//
// Disk.Inspect reads the configuration and the data directory. Plan turns these facts and a Request into a list of
// steps, and changes nothing, so a rejected request leaves no trace. Run passes the steps to a Host. Disk executes
// those that change files, System those that involve systemd and the gateway, and cmd/px those that open the storage.
//
// Start with plan.go. Each kind of request has a file: server.go (with domain.go), join.go, restore.go and recover.go.
//
// Every plan may be interrupted after any step. The next plan for the same request must then finish the work.
// cmd/px/setup_plan_test.go checks that, and has golden plans; it needs the flag definitions of the commands.
package setup
