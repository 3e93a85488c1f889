/** View models that both the console and the portal show. Pure. */
@NullMarked
package io.holdfast.web.model;

import org.jspecify.annotations.NullMarked;
