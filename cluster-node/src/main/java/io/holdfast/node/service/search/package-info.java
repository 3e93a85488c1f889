/** Searches file names in the agents' indexes. */
@NullMarked
package io.holdfast.node.service.search;

import org.jspecify.annotations.NullMarked;
