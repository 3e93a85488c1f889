package io.holdfast.standard;

import java.util.Map;
import java.util.UUID;

/**
 * The typed view of a resource of type {@code rehearsal}: the report of one rehearsal, kept as evidence.
 *
 * @param name unique: when it began and where, {@code 2026-11-22T03:00:00Z d1}
 * @param verdict {@code PASSED}, {@code GAPS} or {@code FAILED}
 * @param report everything that was measured, as one JSON object
 * @param text a one-page summary of the report
 */
public record RehearsalResource(String name, String verdict, String report, String text) {
    /** The largest report and text together, in characters. */
    public static final int MAX_CHARS = 1 << 19;

    public RehearsalResource {
        ResourceInfo.requireText("rehearsal name", name);
        ResourceInfo.requireText("rehearsal verdict", verdict);
        if (report.length() + text.length() > MAX_CHARS) {
            throw new FormatException(
                    "rehearsal report", report.length() + text.length() + " characters", "at most " + MAX_CHARS);
        }
    }

    public static RehearsalResource of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.REHEARSAL);
        return new RehearsalResource(
                resource.name(), info.required("verdict"), info.required("report"), info.required("text"));
    }

    public Resource toResource(UUID id) {
        return ResourceInfo.newResource(
                id, Resource.Type.REHEARSAL, name, Map.of("verdict", verdict, "report", report, "text", text));
    }
}
