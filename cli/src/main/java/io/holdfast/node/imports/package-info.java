/** Imports backups that other programs made. */
@NullMarked
package io.holdfast.node.imports;

import org.jspecify.annotations.NullMarked;
