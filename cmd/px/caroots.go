package main

// Mozilla's CA roots are used if the system has none, as in the container image.
import _ "golang.org/x/crypto/x509roots/fallback"
