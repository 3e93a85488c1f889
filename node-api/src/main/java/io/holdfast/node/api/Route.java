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
     * Verb, path below {@code /api/v1}, and names of what goes into the query, as in {@code GET
     * /pieces/{piece}/entries?path&recursive}. The names are those of the fields of the method's only parameter, or its
     * own. What changes something has that parameter as its body.
     */
    String value();

    /** How long a client waits for the answer. */
    Patience patience() default Patience.USUAL;

    /** The timeout of a route. */
    enum Patience {
        /** 3 seconds: a node that is well answers at once. */
        QUICK,
        /** 30 seconds. */
        USUAL,
        /** 5 minutes: every store or catalog is asked. */
        LONG,
        /** 30 minutes: data is moved or read first. */
        MOVE
    }
}
