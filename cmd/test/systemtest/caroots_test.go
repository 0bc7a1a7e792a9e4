package systemtest

import (
	"debug/buildinfo"
	"strings"
	"testing"
)

func TestBinaryEmbedsCARoots(t *testing.T) {
	t.Parallel()
	info, err := buildinfo.ReadFile(pxBinary())
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(info.String(), "golang.org/x/crypto/x509roots/fallback") {
		t.Error("px does not link the fallback CA roots, so the container image cannot verify any public certificate")
	}
}
