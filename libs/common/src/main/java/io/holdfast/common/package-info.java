/** Small utilities that every program uses: durable files, safe text, security alarms. */
@NullMarked
package io.holdfast.common;

import org.jspecify.annotations.NullMarked;
