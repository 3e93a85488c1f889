/** The configuration and key files in an agent's folder. */
@NullMarked
package io.holdfast.agent.config;

import org.jspecify.annotations.NullMarked;
