/** Commands that add, change and retire clients, and run an agent. */
@NullMarked
package io.holdfast.node.cli.clients;

import org.jspecify.annotations.NullMarked;
