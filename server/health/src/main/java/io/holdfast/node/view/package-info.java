/** Builds the API's responses, as pure functions of the cluster state. */
@NullMarked
package io.holdfast.node.view;

import org.jspecify.annotations.NullMarked;
