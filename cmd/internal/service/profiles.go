package service

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/pprof"
	"time"
)

// ServeProfiles serves Go's profiles on a loopback port until ctx ends. It omits the command line, which may have secrets.
func ServeProfiles(ctx context.Context, port int) error {
	listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		return fmt.Errorf("cannot open the port for profiles: %w", err)
	}
	mux := http.NewServeMux()
	for _, host := range []string{"127.0.0.1", "localhost"} { // Any other name may be a web page's, through DNS rebinding.
		mux.HandleFunc("GET "+host+"/debug/pprof/", pprof.Index)
		mux.HandleFunc("GET "+host+"/debug/pprof/profile", pprof.Profile)
	}
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second}
	context.AfterFunc(ctx, func() { server.Close() })
	go server.Serve(listener) //nolint:errcheck // returns when the server is closed
	return nil
}
