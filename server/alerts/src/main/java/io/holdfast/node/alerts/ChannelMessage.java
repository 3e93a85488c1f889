package io.holdfast.node.alerts;

/** A message to an alert's own recipients: problems, or a report. */
interface ChannelMessage extends OutgoingMessage {
    /** The name of the alert. */
    String alert();

    /** Returns the machine-readable severity: {@code critical}, {@code warning}, {@code over} or {@code report}. */
    String severity();
}
