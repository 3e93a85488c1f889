/** The entry points whose names are published: {@code AgentMain}, and the {@code MethodHost} that a method is given. */
@NullMarked
package io.holdfast.agent;

import org.jspecify.annotations.NullMarked;
