/** Validates and writes the configuration, and forecasts the effect of a change. */
@NullMarked
package io.holdfast.node.service.resources;

import org.jspecify.annotations.NullMarked;
