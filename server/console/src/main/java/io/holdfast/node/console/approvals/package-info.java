/** Pages for two-person approval: listing, approving and rejecting requests. */
@NullMarked
package io.holdfast.node.console.approvals;

import org.jspecify.annotations.NullMarked;
