/** Commands that list and read backups, from a cluster or from bare stores. */
@NullMarked
package io.holdfast.node.cli.browse;

import org.jspecify.annotations.NullMarked;
