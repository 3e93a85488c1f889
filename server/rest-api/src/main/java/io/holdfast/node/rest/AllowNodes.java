package io.holdfast.node.rest;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * A node may call this endpoint on its own behalf. All others take from a node only what an operator has
 * signed: a node is no operator. {@code cluster-node/ROLES.md} lists them.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
@interface AllowNodes {
    /** What a node needs it for. */
    String value();
}
