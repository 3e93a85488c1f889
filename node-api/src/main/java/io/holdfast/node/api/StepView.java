package io.holdfast.node.api;

/**
 * One step of a long operation.
 *
 * @param name {@code promise}, {@code read tails}, {@code seed}, ...
 * @param millis how long it took
 * @param detail what came out of it; may be empty
 */
public record StepView(String name, long millis, String detail) {
    /** What the step does, for display. */
    public String title() {
        return switch (name) {
            case "pre-flight" -> "Check the other site again";
            case "seal" -> "Fence the old active site";
            case "promises" -> "Collect the nodes' votes";
            case "lease" -> "Wait for the old leader's lease to expire";
            case "read tails" -> "Read what has reached this site";
            case "open lineage" -> "Open the cluster state for writing";
            case "epoch change" -> "Change the active site";
            case "rewrite map" -> "Use the addresses of this site";
            case "drain" -> "Let running jobs end" + (detail.isEmpty() ? "" : ": " + detail);
            case "checkpoint" -> "Interrupt the rest: " + detail;
            case "barrier" -> "Wait until the other site has everything";
            case "activate" -> "Wait until it is active";
            case "abort" -> "Roll back the switchover";
            default -> name;
        };
    }
}
