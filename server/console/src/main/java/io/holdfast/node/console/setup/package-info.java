/** Setup pages: first steps, policies, and the Replication table. They apply changes by running commands. */
@NullMarked
package io.holdfast.node.console.setup;

import org.jspecify.annotations.NullMarked;
