package payload

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"positivity-exchange/client/textio"
)

// maxCommits is how many commits of a push are listed.
const maxCommits = 5

// event is a webhook payload from GitHub, Gitea, Forgejo or GitLab. Each service fills a subset of the fields.
type event struct {
	subject              // some events have their subject at the top level
	Before, After string // the branch's old and new commit; all zeros if it was created or deleted
	Forced        bool
	Compare       string
	CompareURL    string `json:"compare_url"`
	RefType       string `json:"ref_type"`
	Commits       []struct{ ID, Message string }
	TotalCommits  int `json:"total_commits"`
	Pages         []subject
	Repository    struct {
		FullName string `json:"full_name"`
	}
	Organization, Sender struct{ Login string }

	// Forgejo Actions. The run also contains the triggering user's profile and the whole triggering event.
	PriorStatus string `json:"prior_status"`
	Run         struct {
		Status, PrettyRef string
		WorkflowID        string `json:"workflow_id"`
		HTMLURL           string `json:"html_url"`
		Repository        struct {
			FullName string `json:"full_name"`
		}
	}

	// Fields that GitLab sends.
	ObjectKind        string `json:"object_kind"`
	TotalCommitsCount int    `json:"total_commits_count"`
	UserUsername      string `json:"user_username"`
	User              struct{ Username string }
	Project           struct {
		Path string `json:"path_with_namespace"`
		URL  string `json:"web_url"`
	}
	BuildID     int64  `json:"build_id"`
	BuildName   string `json:"build_name"`
	BuildStatus string `json:"build_status"`

	fields map[string]*subject // top-level fields by name; empty for those that are not objects
}

// subject is what an event is about: an issue, a build, a comment.
type subject struct {
	Action, Title, Name, Context, Environment, Page, Ref, Login string
	Conclusion, Status, State, Type                             string // outcome of a build or review; the field depends on the service
	Body, Note, Content                                         string // user-written text
	Number, IID                                                 int
	Merged                                                      bool
	URL                                                         string // an API URL, except in GitLab
	HTMLURL                                                     string `json:"html_url"`
	TargetURL                                                   string `json:"target_url"`
	DeployableURL                                               string `json:"deployable_url"`
	TagName                                                     string `json:"tag_name"`
	HeadBranch                                                  string `json:"head_branch"`
}

// actionVerbs maps the services' action names to the verbs in messages. Other actions, such as adding a label, are
// not posted.
var actionVerbs = map[string]string{
	"opened": "opened", "open": "opened", "reopened": "reopened", "reopen": "reopened",
	"closed": "closed", "close": "closed", "closed_by_user": "closed", "merge": "merged",
	"created": "created", "create": "created", "deleted": "deleted", "delete": "deleted", "published": "published",
	"ready_for_review": "requested reviews of", "approved": "approved", "approval": "approved", "answered": "answered",
	"fixed": "fixed", "dismissed": "dismissed", "renamed": "renamed", "transferred": "transferred", "archived": "archived",
	"added": "added", "removed": "removed", "publicized": "published", "privatized": "restricted access to",
}

// outcomeFormats maps the status of a build, check or deployment to a message. Unfinished and skipped runs are not
// posted.
var outcomeFormats = map[string]string{
	"success": "✅ %s succeeded", "failure": "❌ %s failed", "failed": "❌ %s failed", "error": "❌ %s failed",
	"timed_out": "❌ %s took too long", "startup_failure": "❌ %s could not start", "action_required": "❗ %s requires manual action",
	"cancelled": "%s was cancelled", "canceled": "%s was cancelled",
}

// readEvent describes a repository event in n.Text. It returns false if the request is not such an event.
func (n *Notice) readEvent(req *http.Request, body []byte) bool {
	var e event
	json.Unmarshal(body, &e) //nolint:errcheck // fields with an unexpected type stay empty
	kind := cmp.Or(e.ObjectKind, req.Header.Get("X-GitHub-Event"), req.Header.Get("X-Gitea-Event"), req.Header.Get("X-Forgejo-Event"))
	if strings.HasPrefix(kind, "action_run") && e.Run.WorkflowID+e.Run.HTMLURL != "" || e.PriorStatus != "" && e.Run.WorkflowID != "" {
		n.Text = e.describeActionRun()
		return true
	}
	where := cmp.Or(e.Repository.FullName, e.Project.Path, e.Organization.Login)
	if kind == "" || where == "" && e.Sender.Login == "" { // Gitea also sends the header with Slack-formatted bodies
		return false
	}
	json.Unmarshal(body, &e.fields) //nolint:errcheck // fields with an unexpected type stay empty
	if text := e.describe(kind); text != "" {
		n.Text = joinNonBlank(" ", bold(oneLine(where)), markdownToMarkup(textio.Displayed(text)))
	}
	n.Quiet = n.Text == ""
	return true
}

// firstSubject returns the first non-empty field with one of the names, or else the event's top-level subject.
func (e *event) firstSubject(names ...string) *subject {
	for _, name := range names {
		if s := e.fields[name]; s != nil && *s != (subject{}) {
			return s
		}
	}
	return &e.subject
}

func (e *event) describe(kind string) string {
	who := oneLine(cmp.Or(e.Sender.Login, e.UserUsername, e.User.Username))
	about := e.firstSubject("pull_request", "merge_request", "issue", "discussion", "object_attributes", "alert", "rule", "key", "member", "team", kind)
	switch kind {
	case "ping":
		return "will post its events to this room"
	case "push", "tag_push":
		return who + " " + e.describePush()
	case "create", "delete":
		return joinNonBlank(" ", who, kind+"d", e.RefType, oneLine(e.Ref))
	case "fork":
		return who + " made a fork"
	case "star":
		if e.Action != "created" {
			return ""
		}
		return who + " gave it a star"
	case "gollum", "wiki", "wiki_page":
		if len(e.Pages) > 0 {
			about = &e.Pages[0]
		}
		return joinNonBlank(" ", who, "changed the wiki:", about.name(), e.link(about))
	case "workflow_run", "workflow_job", "check_run", "deployment_status", "status", "pipeline", "build", "deployment":
		return e.describeBuildResult(kind)
	case "release": // GitHub sends "created" in addition to "published"
		if e.Action == "created" {
			return ""
		}
	}
	comment := e.firstSubject("comment")
	if kind == "note" {
		comment = e.firstSubject("object_attributes")
	}
	if words := cmp.Or(comment.Body, comment.Note); words != "" && comment != &e.subject {
		if actionVerbs[cmp.Or(e.Action, comment.Action, "create")] != "created" {
			return ""
		}
		return joinNonBlank("\n", joinNonBlank(" ", who, "commented on", about.name(), e.link(comment)), quote(words))
	}
	if review := e.firstSubject("review"); review != &e.subject {
		return e.describeReview(who, about, review)
	}
	did := actionVerbs[cmp.Or(e.Action, about.Action)]
	if about.Merged && did == "closed" {
		did = "merged"
	}
	if did == "" {
		return ""
	}
	return joinNonBlank(" ", who, did, strings.ReplaceAll(strings.Replace(kind, "issues", "issue", 1), "_", " "), about.name(), e.link(about))
}

// describePush describes pushed commits, or a created or deleted branch or tag.
func (e *event) describePush() string {
	ref, isTag := strings.CutPrefix(e.Ref, "refs/tags/")
	ref = oneLine(strings.TrimPrefix(ref, "refs/heads/"))
	kind := "branch"
	if isTag {
		kind = "tag"
	}
	none := func(commit string) bool { return commit != "" && strings.Trim(commit, "0") == "" }
	switch {
	case none(e.After):
		return joinNonBlank(" ", "deleted", kind, ref)
	case isTag || len(e.Commits) == 0 && none(e.Before):
		return joinNonBlank(" ", "created", kind, ref)
	}
	verb := "pushed to"
	if e.Forced {
		verb = "force-pushed to"
	}
	link := cmp.Or(e.Compare, e.CompareURL)
	if link == "" && e.Project.URL != "" {
		link = e.Project.URL + "/-/commits/" + ref
	}
	lines := []string{joinNonBlank(" ", verb, ref, link)}
	for _, c := range e.Commits[:min(len(e.Commits), maxCommits)] {
		lines = append(lines, fmt.Sprintf("`%.7s` %s", c.ID, firstLine(c.Message)))
	}
	if more := max(e.TotalCommits, e.TotalCommitsCount, len(e.Commits)) - len(lines) + 1; more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(lines, "\n")
}

// describeBuildResult describes the result of a build, check or deployment.
func (e *event) describeBuildResult(kind string) string {
	run := e.firstSubject("object_attributes", kind)
	end := outcomeFormats[cmp.Or(run.Conclusion, e.BuildStatus, run.State, run.Status)]
	if end == "" {
		return ""
	}
	name := cmp.Or(run.Context, e.BuildName, run.Name, strings.ReplaceAll(kind, "_", " "))
	if run.Environment != "" {
		name = "deployment to " + run.Environment
	}
	branch := cmp.Or(run.HeadBranch, run.Ref)
	if branch != "" {
		branch = "on " + oneLine(branch)
	}
	link := e.link(run)
	if e.BuildID != 0 {
		link = fmt.Sprintf("%s/-/jobs/%d", e.Project.URL, e.BuildID)
	}
	return joinNonBlank(" ", fmt.Sprintf(end, oneLine(name)), branch, link)
}

// describeActionRun returns the outcome of a Forgejo Actions run. The action "failure" also covers cancelled runs, so
// the run's status takes precedence.
func (e *event) describeActionRun() string {
	workflow, status := cmp.Or(e.Run.WorkflowID, "workflow"), cmp.Or(e.Run.Status, e.Action)
	outcome := workflow + " ended: " + status
	if e.Action == "recover" {
		outcome = "✅ " + workflow + " recovered"
	} else if format := outcomeFormats[status]; format != "" {
		outcome = fmt.Sprintf(format, workflow)
	}
	if e.Run.PrettyRef != "" {
		outcome += " on " + e.Run.PrettyRef
	}
	return oneLine(joinNonBlank(" ", bold(cmp.Or(e.Run.Repository.FullName, e.Repository.FullName)), outcome, e.Run.HTMLURL))
}

// describeReview describes a pull request review. Empty reviews are skipped: GitHub sends one for each comment, which also
// has its own event.
func (e *event) describeReview(who string, about, review *subject) string {
	verdict, words := review.State+review.Type, cmp.Or(review.Body, review.Content)
	did := ""
	switch {
	case e.Action != "submitted" && e.Action != "reviewed":
	case strings.Contains(verdict, "approved"):
		did = "approved"
	case strings.Contains(verdict, "changes_requested"), strings.Contains(verdict, "rejected"):
		did = "requested changes to"
	case words != "":
		did = "reviewed"
	}
	if did == "" {
		return ""
	}
	return joinNonBlank("\n", joinNonBlank(" ", who, did, about.name(), cmp.Or(e.link(review), e.link(about))), quote(words))
}

// name returns the subject's number and title.
func (s *subject) name() string {
	number := ""
	if n := cmp.Or(s.Number, s.IID); n != 0 {
		number = fmt.Sprintf("#%d", n)
	}
	return joinNonBlank(" ", number, oneLine(cmp.Or(s.Title, s.Name, s.TagName, s.Page, s.Login)))
}

func (e *event) link(s *subject) string {
	if link := cmp.Or(s.HTMLURL, s.TargetURL, s.DeployableURL); link != "" || e.ObjectKind == "" {
		return link
	}
	return s.URL
}
