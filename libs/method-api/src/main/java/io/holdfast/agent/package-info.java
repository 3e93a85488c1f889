/** Published agent names: {@code MethodHost} in this module, and {@code AgentMain} in {@code media-agent}. */
@NullMarked
package io.holdfast.agent;

import org.jspecify.annotations.NullMarked;
