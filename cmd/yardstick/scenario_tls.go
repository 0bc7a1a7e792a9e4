package main

import (
	"time"

	"positivity-exchange/cmd/internal/load/stress"
	"positivity-exchange/comms/tlsconn/testcert"
)

// compareTLS measures the profiles on px with and without TLS.
func compareTLS(b *bench, f *metrics) error {
	plain, underTLS := b.pxCluster(1, ""), b.pxCluster(1, "")
	authority, err := testcert.NewAuthority(b.dir)
	if err != nil {
		return err
	}
	if underTLS.files, err = authority.Sign(time.Now().Add(24*time.Hour), "127.0.0.1"); err != nil {
		return err
	}
	for _, name := range b.StringSlice("profile") {
		p, err := stress.Named(name)
		if err != nil {
			return err
		}
		p.Duration = b.Duration("duration")
		cpu := map[bool]float64{} // CPU per delivery, by whether TLS is on
		for _, t := range alternate(b, plain, underTLS) {
			r, err := b.run(t, p)
			if err != nil {
				return err
			}
			cpu[t.files != plain.files] = r.CPU
		}
		f.add(name+": CPU per delivery, TLS / plaintext", cpu[true]/cpu[false])
	}
	return nil
}
