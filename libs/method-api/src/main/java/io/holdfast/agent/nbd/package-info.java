/** The Network Block Device protocol: reads and writes QEMU's disks, and serves the images of a backup. */
@NullMarked
package io.holdfast.agent.nbd;

import org.jspecify.annotations.NullMarked;
