/**
 * The pages about the two sites and what stands there: Disaster recovery, Takeover, Cluster, Storage, Catalogs. A class that ends
 * in {@code Pages} asks the node; one that ends in {@code Page} decides, purely, what is said. What takes longer than a
 * request is an {@link io.holdfast.node.console.dr.BackgroundTask}.
 */
@NullMarked
package io.holdfast.node.console.dr;

import org.jspecify.annotations.NullMarked;
