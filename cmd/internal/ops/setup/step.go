package setup

import (
	"context"
	"fmt"
	"io"
)

// Step is one action of a plan.
type Step struct {
	Op       Op
	Args     []string
	Advice   string // follows the error if the step fails
	Optional bool   // a failure is only a warning
}

// Op is the kind of a step. The comments list the arguments.
type Op string

// Run executes these steps itself.
const (
	Say   Op = "say"   // TEXT for standard error
	Print Op = "print" // TEXT for standard output
)

// Disk executes these steps. Paths that are not absolute are in the data directory.
const (
	Edit       Op = "edit"        // FILE, and NAME=VALUE for each variable to set, or NAME for each to remove
	Write      Op = "write"       // PATH TEXT
	Remove     Op = "remove"      // PATH, which may be a directory or missing
	Rename     Op = "rename"      // PATH NEW
	MoveData   Op = "move-data"   // DIR, and patterns for the entries of the data directory that do not move there
	ReportEnd  Op = "report-end"  // EXPORT, of which it prints the time of the newest record
	ReportJoin Op = "report-join" // fails unless the machine has joined
)

// System executes these steps.
const (
	Systemctl        Op = "systemctl"         // the arguments of that program
	AwaitCertificate Op = "await-certificate" // FILE
	AwaitGateway     Op = "await-gateway"     // the gateway's local URL, and the URL that it must serve
)

// The command executes these steps.
const (
	Confirm        Op = "confirm"         // QUESTION EFFECT...
	InstallSecret  Op = "install-secret"  // PATH TEXT, for a file of the package's user
	PrepareStorage Op = "prepare-storage" // creates the storage of a private server
	ExportReplicas Op = "export-replicas" // EXPORT FILES
	Import         Op = "import"          // EXPORT FILES SECRET; the last two may be empty
	PrintLink      Op = "print-link"      // URL; replaces the setup link
	PrintOperators Op = "print-operators"
	PrintReplicas  Op = "print-replicas"
	PrintToken     Op = "print-token"
)

// Host executes steps.
type Host interface {
	Do(context.Context, Step) error
}

// Run executes a plan until a step fails.
func Run(ctx context.Context, host Host, plan []Step, stdout, stderr io.Writer) error {
	for _, step := range plan {
		var err error
		switch step.Op {
		case Say:
			fmt.Fprintln(stderr, "px:", step.Args[0])
		case Print:
			_, err = fmt.Fprintln(stdout, step.Args[0])
		default:
			err = host.Do(ctx, step)
		}
		switch {
		case err == nil:
		case ctx.Err() != nil:
			return ctx.Err()
		case step.Optional:
			fmt.Fprintln(stderr, "px: warning:", err)
		default:
			return fmt.Errorf("%w%s", err, step.Advice)
		}
	}
	return nil
}
