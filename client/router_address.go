package client

import (
	"errors"
	"fmt"
	"net"
	"strings"
)

// routerPort is the default port of a router.
const routerPort = "8080"

// ParseRouters parses a comma-separated list of router addresses, as a user would type it. Each entry is host:port,
// or just a host to use the default port.
func ParseRouters(list string) ([]string, error) {
	var addrs []string
	for _, typed := range strings.Split(list, ",") {
		if typed = strings.TrimSpace(typed); typed == "" {
			continue
		}
		addr, err := parseRouter(typed)
		if err != nil {
			return nil, err
		}
		addrs = append(addrs, addr)
	}
	if len(addrs) == 0 {
		return nil, errors.New("no router address given; use host:port")
	}
	return addrs, nil
}

// parseRouter normalizes one router address to host:port.
func parseRouter(typed string) (string, error) {
	host, port, err := net.SplitHostPort(typed)
	if err != nil && (!strings.Contains(typed, ":") || net.ParseIP(strings.Trim(typed, "[]")) != nil) {
		host, err = strings.Trim(typed, "[]"), nil
	}
	if port == "" {
		port = routerPort
	}
	if err == nil {
		_, err = net.LookupPort("tcp", port) // also accepts service names
	}
	if err != nil || strings.ContainsAny(host, "/ ") {
		return "", fmt.Errorf("invalid router address %q; use host:port", typed)
	}
	return net.JoinHostPort(host, port), nil
}
