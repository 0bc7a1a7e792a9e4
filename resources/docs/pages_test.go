package docs

import (
	"slices"
	"strings"
	"testing"
)

func TestReleasedTopicsHaveAPage(t *testing.T) {
	const released = `accounts architecture backup benchmarks bots bugs chatting clustering commands configuration
		contributing files install metrics moderation monitoring moving nats networking people protocol push-notifications
		release-notes repair retention security setup slash-commands sso terminal troubleshooting tutorial upgrading
		vulnerabilities web web-gateway webhooks`
	for topic := range strings.FieldsSeq(released) {
		if page, ok := Page(topic); !ok || page == "" {
			t.Errorf("%s has no page; add it to formerTopics", topic)
		}
	}
}

func TestPagesForUsersAreShort(t *testing.T) {
	for topic := range strings.FieldsSeq("accounts chatting guide join limits notifications terminal waiting web") {
		if page, _ := Page(topic); len(strings.Fields(page)) > 2000 {
			t.Errorf("%s.md has more than 2,000 words", topic)
		}
	}
}

func TestFormerTopicsHideNoPage(t *testing.T) {
	for former := range formerTopics {
		if slices.Contains(Topics(), former) {
			t.Errorf("%s.md exists; remove it from formerTopics", former)
		}
	}
}
