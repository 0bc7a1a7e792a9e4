package client

import (
	"errors"
	"fmt"
	"net"
	"strings"

	"positivity-exchange/comms/wsconn"
)

// routerPort is the default port of a router.
const routerPort = "8080"

// ParseRouters parses a comma-separated list of router addresses, as a user would type it. Each entry is host:port,
// just a host to use the default port, or the URL of a web gateway, such as https://chat.example.org.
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

// checkRouter returns an error unless the default dialer accepts addr.
func checkRouter(addr string) error {
	if wsconn.IsURL(addr) {
		_, err := wsconn.Origin(addr)
		return err
	}
	if _, _, err := net.SplitHostPort(addr); err != nil {
		return fmt.Errorf("invalid router address %q; use host:port", addr)
	}
	return nil
}

// parseRouter normalizes one router address to host:port, or to a URL without a path.
func parseRouter(typed string) (string, error) {
	if wsconn.IsURL(typed) {
		origin, err := wsconn.Origin(typed)
		if err != nil {
			return "", err
		}
		return origin.String(), nil
	}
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
