/** The first page: whether all is well, in one sentence. */
@NullMarked
package io.holdfast.node.console.overview;

import org.jspecify.annotations.NullMarked;
