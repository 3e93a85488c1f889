/** Commands that create, run, extend, upgrade and recover nodes. */
@NullMarked
package io.holdfast.node.cli.cluster;

import org.jspecify.annotations.NullMarked;
