/** Method packages, and the signed statements that say which agents may install them. */
@NullMarked
package io.holdfast.agent.packages;

import org.jspecify.annotations.NullMarked;
