package io.holdfast.node.api;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a {@link Route} that a node may call on its own behalf. Other routes accept only operator-signed requests from nodes. Listed
 * in {@code cluster-node/ROLES.md}.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface AllowNodes {
    /** Why a node needs to call the route. */
    String value();
}
