/** Commands for storage services, pools and buckets. */
@NullMarked
package io.holdfast.node.cli.storage;

import org.jspecify.annotations.NullMarked;
