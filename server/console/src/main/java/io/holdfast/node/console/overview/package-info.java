/** The console's home page, which summarizes the cluster's health. */
@NullMarked
package io.holdfast.node.console.overview;

import org.jspecify.annotations.NullMarked;
