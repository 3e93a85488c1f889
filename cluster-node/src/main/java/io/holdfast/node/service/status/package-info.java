/** Status, health, metrics and alerts. */
@NullMarked
package io.holdfast.node.service.status;

import org.jspecify.annotations.NullMarked;
