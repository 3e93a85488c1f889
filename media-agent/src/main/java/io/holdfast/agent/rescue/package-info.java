/** Backs up how to rebuild a whole system, and restores it. Relax-and-Recover (ReaR) makes the image, the disks and the boot loader. */
@NullMarked
package io.holdfast.agent.rescue;

import org.jspecify.annotations.NullMarked;
