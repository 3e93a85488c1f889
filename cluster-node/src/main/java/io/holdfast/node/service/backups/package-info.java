/** Jobs and backups: starting, listing, browsing, importing, verifying and expiring. */
@NullMarked
package io.holdfast.node.service.backups;

import org.jspecify.annotations.NullMarked;
