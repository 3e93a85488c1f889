package io.holdfast.agent.packages;

import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.Resource;

/** An administrator's statement about a vendor or a method. The newest one for a subject wins. Pure. */
public sealed interface AdminStatement permits VendorTrustStatement, MethodRollout {
    /** The maximum size of a statement's JSON. */
    int MAX_BYTES = 16 << 10;

    /** Returns the name of the vendor or method. */
    String name();

    /** Returns when the statement was issued, in epoch milliseconds. */
    long millis();

    /** {@code VENDOR} or {@code METHOD}. */
    Resource.Type type();

    /** Returns the JSON form, which is what gets signed. */
    Json json();

    /** Returns the statement's content, for display. */
    String summary();

    /** Returns the type and name, such as {@code vendor acme}. */
    default String subject() {
        return type().word() + " " + name();
    }

    /**
     * Parses the output of {@link #json}.
     *
     * @throws FormatException naming the invalid key
     */
    static AdminStatement parse(String text) {
        JsonView json = Json.parse(text, MAX_BYTES).view();
        return json.has("method") ? MethodRollout.of(json) : VendorTrustStatement.of(json);
    }
}
