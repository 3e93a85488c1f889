package io.holdfast.replication.state;

/**
 * An entry or a state of a version that this program does not know. Never skipped: a node that
 * skipped an entry would hold another state than its peers, so it stops instead.
 */
public final class UnknownVersionException extends RuntimeException {
    public UnknownVersionException(String what, String found, String supported) {
        super("Cannot read %s of version %s; this program knows %s. Start a newer version of Holdfast on this node."
                .formatted(what, found, supported));
    }
}
