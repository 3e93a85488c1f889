package io.holdfast.replication.state;

/**
 * An entry or a state of a version that this program does not know. Never skipped: a node that
 * skipped an entry would hold another state than its peers, so it stops instead.
 */
public final class UnknownVersionException extends RuntimeException {
    public UnknownVersionException(String what, String found, String supported) {
        super(
                "Cannot read "
                        + what
                        + " of version "
                        + found
                        + "; this program knows "
                        + supported
                        + ". Start a newer version of Holdfast on this node.");
    }
}
