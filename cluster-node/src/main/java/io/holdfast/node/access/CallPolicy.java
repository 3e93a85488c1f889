package io.holdfast.node.access;

import io.holdfast.standard.Letters;

/**
 * How a node treats one call of its API.
 *
 * @param name the method of {@code NodeApi}
 * @param access applies to callers who are neither administrators, nodes nor data owners
 * @param action the call's name in the audit log
 */
public record CallPolicy(String name, Routing routing, AccessRule access, Audit audit, String action) {
    /** Which node serves a call. A call is forwarded at most once. */
    public enum Routing {
        /** The node that received it. */
        LOCAL,
        /** The leader of the active site, or this node if the leader is unreachable. */
        PREFER_LEADER,
        /** Only the leader of the active site. */
        LEADER,
        /** The service decides, because it does more than pass on the response. */
        BY_SERVICE
    }

    /** When a call is written to the audit log. */
    public enum Audit {
        NEVER,
        /** Only if it is refused for lack of permission. */
        IF_FORBIDDEN,
        /** By the node that serves it. */
        ALWAYS,
        /** By the node that received it, for a call that fans out to every node. */
        AT_FIRST_NODE
    }

    static CallPolicy unaudited(String name, Routing routing, AccessRule access) {
        return audited(name, routing, access).when(Audit.NEVER);
    }

    /** The action defaults to the words of the name: {@code start backup}. */
    static CallPolicy audited(String name, Routing routing, AccessRule access) {
        return new CallPolicy(name, routing, access, Audit.ALWAYS, splitCamelCase(name));
    }

    CallPolicy as(String newAction) {
        return new CallPolicy(name, routing, access, audit, newAction);
    }

    CallPolicy when(Audit newAudit) {
        return new CallPolicy(name, routing, access, newAudit, action);
    }

    public static String splitCamelCase(String camelCase) {
        return camelCase.replaceAll("([A-Z])", " $1").transform(Letters::lower);
    }
}
