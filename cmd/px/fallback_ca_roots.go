package main

import _ "golang.org/x/crypto/x509roots/fallback"

// Mozilla's CA roots are used if the system has none, as in the container image.
