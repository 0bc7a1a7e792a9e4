package membership

import (
	"reflect"
	"strings"
	"testing"
)

// TestClusterAPIHidesMemberlist checks that Cluster exports neither memberlist's types nor its callbacks.
func TestClusterAPIHidesMemberlist(t *testing.T) {
	cluster := reflect.TypeFor[*Cluster]()
	for i := range cluster.NumMethod() {
		m := cluster.Method(i)
		if strings.HasPrefix(m.Name, "Notify") || strings.Contains(m.Type.String(), "memberlist.") {
			t.Errorf("%s: %s", m.Name, m.Type)
		}
	}
}
