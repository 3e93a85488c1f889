package io.holdfast.node.api;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** The REST route of a {@link NodeApi} method. The client is generated from these, and a controller serves each. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Route {
    /**
     * The HTTP method, the path below {@code /api/v1} and the query parameters, as in {@code GET
     * /pieces/{piece}/entries?path&recursive}. Names refer to the method's only argument or its fields. A mutating request
     * sends that argument as its body.
     */
    String value();

    /** How long a client waits for the answer. */
    Patience patience() default Patience.USUAL;

    /** The timeout of a route. */
    enum Patience {
        /** 3 seconds, for calls that a healthy node answers immediately. */
        QUICK,
        /** 30 seconds. */
        USUAL,
        /** 5 minutes, for calls that query every store or catalog. */
        LONG,
        /** 30 minutes, for calls that move or read backup data. */
        MOVE
    }
}
