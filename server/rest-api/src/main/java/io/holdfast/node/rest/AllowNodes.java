package io.holdfast.node.rest;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks an endpoint that a node may call on its own behalf. Other endpoints accept only operator-signed requests from nodes. Listed
 * in {@code cluster-node/ROLES.md}.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
@interface AllowNodes {
    /** Why a node needs to call the endpoint. */
    String value();
}
