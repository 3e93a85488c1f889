/** Administration pages: audit log, alerts, keys and settings. Each has a pure model that supplies its text. */
@NullMarked
package io.holdfast.node.console.admin;

import org.jspecify.annotations.NullMarked;
