/** What nodes put into orders and agents verify: grants, permits, device settings, search patterns. */
@NullMarked
package io.holdfast.agent.orders;

import org.jspecify.annotations.NullMarked;
