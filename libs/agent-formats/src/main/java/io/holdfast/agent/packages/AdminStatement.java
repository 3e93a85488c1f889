package io.holdfast.agent.packages;

import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.Resource;

/** An administrator's statement about a vendor or a method. The newest one for a subject wins. Pure. */
public sealed interface AdminStatement permits VendorTrustStatement, MethodRollout {
    /** The maximum size of a statement's JSON. */
    int MAX_BYTES = 16 << 10;

    /** Of the vendor, or the method. */
    String name();

    /** When it was said, in epoch milliseconds. */
    long millis();

    /** {@code VENDOR} or {@code METHOD}. */
    Resource.Type type();

    /** What is signed. */
    Json json();

    /** All that it says, for display. */
    String summary();

    /** What it is about, as in {@code vendor acme}. */
    default String subject() {
        return type().word() + " " + name();
    }

    /** Reads {@link #json}. @throws FormatException naming the key */
    static AdminStatement parse(String text) {
        JsonView json = Json.parse(text, MAX_BYTES).view();
        return json.has("method") ? MethodRollout.of(json) : VendorTrustStatement.of(json);
    }
}
