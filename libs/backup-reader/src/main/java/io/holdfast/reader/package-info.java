/** Reads backups in the command's own process, with the passphrase: as streams, archives, differences and a file system. */
@NullMarked
package io.holdfast.reader;

import org.jspecify.annotations.NullMarked;
