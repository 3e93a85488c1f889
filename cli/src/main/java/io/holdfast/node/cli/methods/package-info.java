/** Commands for method packages and their vendors. */
@NullMarked
package io.holdfast.node.cli.methods;

import org.jspecify.annotations.NullMarked;
