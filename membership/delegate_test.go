package membership

import (
	"reflect"
	"strings"
	"testing"
)

// TestClusterAPIHidesMemberlist: Cluster's methods use no types of the gossip
// library, and its callbacks are not among them.
func TestClusterAPIHidesMemberlist(t *testing.T) {
	cluster := reflect.TypeFor[*Cluster]()
	for i := range cluster.NumMethod() {
		m := cluster.Method(i)
		if strings.HasPrefix(m.Name, "Notify") || strings.Contains(m.Type.String(), "memberlist.") {
			t.Errorf("%s: %s", m.Name, m.Type)
		}
	}
}
