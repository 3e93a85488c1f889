package io.holdfast.node.api;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * The only declaration of a REST route: the client, the server and the OpenAPI document are derived from it. The code
 * of a route is the service that implements the method; {@code CallPolicies} has the method's row of routing,
 * permission and auditing. Nodes and portals are refused unless the method has {@link AllowNodes} or {@link
 * AllowOwners}. {@link PortalApi} is for portals alone.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Route {
    /**
     * The HTTP method, the path below {@code /api/v1} and the query parameters with their defaults, as in {@code GET
     * /pieces/{id}/entries?path=&recursive=false&via}. If the method's only argument is a record, the path variable is
     * its first field, query parameters name other fields, and a mutating request sends it as its body. A request must
     * have each value that is neither {@code @Nullable} nor has a default.
     */
    String value();

    /** What a UUID in the URL identifies, for the message that refuses a malformed one. */
    String idOf() default "";

    /** The HTTP status of success. */
    int status() default 200;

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
