/** Reads backups in the command's own process, with the passphrase: as streams, archives, differences and a file system. */
@NullMarked
package io.holdfast.node.extract;

import org.jspecify.annotations.NullMarked;
