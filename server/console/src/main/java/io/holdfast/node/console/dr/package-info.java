/**
 * The Disaster recovery, Takeover, Cluster, Storage and Catalogs pages. Classes ending in {@code PageController} are controllers; those
 * ending in {@code Page} are pure models. Work that outlasts a request runs as a
 * {@link io.holdfast.node.console.dr.BackgroundTask}.
 */
@NullMarked
package io.holdfast.node.console.dr;

import org.jspecify.annotations.NullMarked;
