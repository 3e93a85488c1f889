/** The parts of job orders that nodes send and agents verify: grants, permits, device settings, search patterns. */
@NullMarked
package io.holdfast.agent.orders;

import org.jspecify.annotations.NullMarked;
