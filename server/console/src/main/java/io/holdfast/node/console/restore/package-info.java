/**
 * The restore wizard: {@code FindStep}, {@code BrowseStep}, {@code DestinationStep}, then a dry run and the restore
 * ({@code web.model.RestoreJobStep}). Selections are kept in URLs, forms and the dry run's job; only grants are cached here.
 */
@NullMarked
package io.holdfast.node.console.restore;

import org.jspecify.annotations.NullMarked;
