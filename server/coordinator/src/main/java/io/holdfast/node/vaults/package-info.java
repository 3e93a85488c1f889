/** Feeds the vaults from the active site's leader, and reads from them what neither site has. */
@NullMarked
package io.holdfast.node.vaults;

import org.jspecify.annotations.NullMarked;
