/** YAML configuration parsing, and the portal's configuration, which the command line and the portal share. */
@NullMarked
package io.holdfast.common.config;

import org.jspecify.annotations.NullMarked;
