/**
 * The restore wizard: {@code RestoreSearchPage}, {@code RestoreBrowsePage}, {@code RestoreDestinationPage}, then a dry run and the restore
 * ({@code web.model.RestoreJobPageModel}). Selections are kept in URLs, forms and the dry run's job; only grants are cached here.
 */
@NullMarked
package io.holdfast.node.console.restore;

import org.jspecify.annotations.NullMarked;
