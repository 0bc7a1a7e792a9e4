package systemtest

import "testing"

// TestPowerCutAfterRegistration checks that the key survives, because the name cannot be registered again.
func TestPowerCutAfterRegistration(t *testing.T) {
	router, d := useSharedCluster(t, "kept").router, newDisk(t)
	t.Parallel()
	await(t, "wanda has her name", func() bool {
		_, code := pxInHome(d.dir, "user", "--router", router, "register", "wanda")
		return code == 0
	})
	d.cut()
	if out, code := pxInHome(d.dir, "send", "--router", router, "--user", "wanda", "--room", "kept", "hi"); code != 0 {
		t.Error(out)
	}
}
