// Command cabundle prints Mozilla's CA certificates in PEM, for the container image. The list is that of the module
// x509roots/fallback, so the image does not depend on the CAs of the machine that builds it.
package main

import (
	"encoding/pem"
	"log"
	"os"

	"golang.org/x/crypto/x509roots/fallback/bundle"
)

func main() {
	for root := range bundle.Roots() {
		if root.Constraint != nil { // Mozilla distrusts this CA's new certificates, which PEM cannot express.
			continue
		}
		if err := pem.Encode(os.Stdout, &pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate}); err != nil {
			log.Fatal(err)
		}
	}
}
