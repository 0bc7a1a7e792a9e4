package main

import (
	"testing"

	"positivity-exchange/cmd/internal/ops/setup"
)

// values are the variables of a configuration file.
type values = map[string]string

func TestRouterOfTheUnits(t *testing.T) {
	t.Parallel()
	app := newApp()
	for _, c := range []struct {
		config values
		want   localRouter
	}{
		{values{}, localRouter{}},
		{values{"ROUTER_OPTIONS": "--listen 127.0.0.1:8080"}, localRouter{addr: defaultRouter}},
		{values{"ROUTER_OPTIONS": "--behind-proxy --listen=[::]:9000 --public off"}, localRouter{addr: "localhost:9000"}},
		{values{"PX_LISTEN": "10.0.0.1:9000", "SSH_OPTIONS": "--listen :22"}, localRouter{addr: "10.0.0.1:9000"}},
		{values{"ROUTER_OPTIONS": "--listen :1", "MACHINE_OPTIONS": "--listen :2"}, localRouter{addr: "localhost:2"}},
		{
			values{"ROUTER_OPTIONS": "--listen :80 --public a.example:80 --tls-ca 'my ca'", "PX_TLS_CERT": "c", "PX_TLS_CA": "x"},
			localRouter{addr: "localhost:80", public: "a.example:80", cert: "c", ca: "my ca"},
		},
	} {
		if got := unitRouter(setup.Config{Values: c.config, Commands: app}); got != c.want {
			t.Errorf("%v: got %+v, want %+v", c.config, got, c.want)
		}
	}
}
