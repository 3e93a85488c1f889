/**
 * The Restore page, in steps: what ({@code FindStep}), when ({@code BrowseStep}), where to ({@code DestinationStep}), a dry run, and the
 * restore ({@code RestoreJobStep}). What was chosen travels in addresses and forms, then in the dry run's job; only grants are kept here.
 */
@NullMarked
package io.holdfast.node.console.restore;

import org.jspecify.annotations.NullMarked;
