/** Commands for status, alerts, history and reports. */
@NullMarked
package io.holdfast.node.cli.monitoring;

import org.jspecify.annotations.NullMarked;
