/** The pages that set a cluster up: first steps, policies, and the Replication table. They change it by running commands. */
@NullMarked
package io.holdfast.node.console.setup;

import org.jspecify.annotations.NullMarked;
