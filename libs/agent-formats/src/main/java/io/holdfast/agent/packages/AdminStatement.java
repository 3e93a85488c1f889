package io.holdfast.agent.packages;

import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.Resource;

/** An administrator's statement about a vendor, a method or a hook. The newest one for a subject wins. Pure. */
public sealed interface AdminStatement permits VendorTrustStatement, MethodRollout, HookStatement {
    /** The maximum size of a statement's JSON. */
    int MAX_BYTES = 16 << 10;

    /** The same for a hook's statement, which lists clients. */
    int MAX_HOOK_BYTES = 128 << 10;

    /** Returns the name of the vendor, method or hook. */
    String name();

    /** Returns when the statement was issued, in epoch milliseconds. */
    long millis();

    /** {@code VENDOR}, {@code METHOD} or {@code HOOK}. */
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
        JsonView json = Json.parse(text, MAX_HOOK_BYTES).view();
        if (json.has("hook")) {
            return HookStatement.of(json);
        }
        if (text.length() > MAX_BYTES) {
            throw json.refuse("at most " + MAX_BYTES + " characters");
        }
        return json.has("method") ? MethodRollout.of(json) : VendorTrustStatement.of(json);
    }
}
