/** The services behind the data owners' portal. */
@NullMarked
package io.holdfast.node.service.owners;

import org.jspecify.annotations.NullMarked;
