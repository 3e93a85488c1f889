/** Commands that import other programs' backups. */
@NullMarked
package io.holdfast.node.cli.imports;

import org.jspecify.annotations.NullMarked;
