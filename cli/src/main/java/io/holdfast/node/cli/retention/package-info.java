/** Commands for expiry, holds, marks and garbage collection. */
@NullMarked
package io.holdfast.node.cli.retention;

import org.jspecify.annotations.NullMarked;
