/** The pages of four eyes: what waits for a second person, and the yes or no. */
@NullMarked
package io.holdfast.node.console.approvals;

import org.jspecify.annotations.NullMarked;
