// Package disk gives a fault test a small file system that can be filled or frozen.
//
//	d, err := disk.New(dir, 16<<20, disk.Memory) // errors.Is(err, disk.ErrUnavailable): skip
//	defer d.Close()
//	err = d.Fill() // no byte is left
//	err = d.Free()
//
// A Memory disk is a tmpfs. A Freezable disk is ext4 on a loop device, and Freeze makes it
// behave like an unresponsive disk: writers, including those of mapped files, block
// uninterruptibly in the kernel, while reads continue. Thaw resumes the writers.
//
// Mounting requires root. A guard shell cleans up if the test exits without calling Close,
// because processes that are blocked on a frozen disk cannot even be killed.
package disk
