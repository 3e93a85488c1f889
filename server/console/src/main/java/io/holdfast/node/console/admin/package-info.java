/** The pages for looking after a cluster: audit log, alerts, keys and settings. Each has a pure model with its sentences. */
@NullMarked
package io.holdfast.node.console.admin;

import org.jspecify.annotations.NullMarked;
