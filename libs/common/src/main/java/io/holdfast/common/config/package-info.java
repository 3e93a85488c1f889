/** Reading YAML configuration, and the portal's, which the command and the portal share. */
@NullMarked
package io.holdfast.common.config;

import org.jspecify.annotations.NullMarked;
