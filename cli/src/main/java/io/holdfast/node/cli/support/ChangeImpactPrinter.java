package io.holdfast.node.cli.support;

import io.holdfast.node.api.Counts;
import io.holdfast.node.api.ForecastView;
import io.holdfast.node.api.Requests;
import java.util.ArrayList;
import java.util.List;

/** Shows the impact of changes to the resource DB before they are made. */
public record ChangeImpactPrinter(ForecastView forecast) {
    private static final int MAX_LINES_SHOWN = 20;

    /** Fetches the forecast for the changes from the leader. */
    public static ChangeImpactPrinter of(ClusterClient cluster, Requests.Changes changes) {
        return new ChangeImpactPrinter(cluster.write(api -> api.forecast(changes)));
    }

    /** Returns one sentence for each loss that the changes would cause. */
    List<String> losses() {
        List<String> lines = new ArrayList<>();
        forecast.ending()
                .forEach(e -> lines.add(
                        "%s of client %s would expire within two weeks, the oldest from %s, the newest from %s."
                                .formatted(
                                        Counts.of(e.pieces(), "backup"),
                                        e.client(),
                                        CliFormat.time(e.oldest()),
                                        CliFormat.time(e.newest()))));
        forecast.stopped().forEach(c -> lines.add("Client " + c + " would no longer be backed up."));
        forecast.dropped().forEach(d -> lines.add("New backups would not include " + d + "."));
        forecast.unreachable()
                .forEach(e ->
                        lines.add("After a failover, backups that need %s would not run: it would have no DR address."
                                .formatted(e.split("\\?", 2)[0])));
        forecast.locked()
                .forEach(p -> lines.add(
                        "Backups made under policy %s could not be deleted early, and the lock could never be shortened."
                                .formatted(p)));
        return lines;
    }

    /** Whether the changes need a confirmation. */
    public boolean hasLosses() {
        return !losses().isEmpty();
    }

    /** Formats the losses and weakened protections, one per line, up to {@link #MAX_LINES_SHOWN}. */
    public String formatWarnings() {
        List<String> lines = losses();
        lines.addAll(forecast.weaker());
        StringBuilder text = new StringBuilder();
        lines.stream()
                .limit(MAX_LINES_SHOWN)
                .forEach(l -> text.append("! ").append(l).append('\n'));
        if (lines.size() > MAX_LINES_SHOWN) {
            text.append("! And ")
                    .append(CliFormat.count(lines.size() - MAX_LINES_SHOWN))
                    .append(" more; all: --dry-run --json\n");
        }
        return text.toString();
    }

    /** Formats the changes that the cluster would refuse, one per line. */
    public String formatRefusals() {
        StringBuilder text = new StringBuilder();
        forecast.refused().stream()
                .limit(MAX_LINES_SHOWN)
                .forEach(r -> text.append(r.resource())
                        .append(": ")
                        .append(r.message().replaceFirst("[.]$", ""))
                        .append(r.next().isEmpty() ? "." : ". " + r.next())
                        .append('\n'));
        return text.toString();
    }

    /** Throws unless the cluster would accept the changes and the user confirms any losses. */
    public void requireAccepted(ClusterClient cluster, ConfirmationOptions confirmation, CommandOutput output) {
        if (!forecast.refused().isEmpty()) {
            throw CliException.refused(formatRefusals().strip(), "Nothing was changed. Correct that first.");
        }
        if (!formatWarnings().isEmpty()) {
            output.note(formatWarnings().strip());
        }
        // Weakened protection is reported but needs no confirmation, since it can be reverted.
        if (hasLosses()) {
            confirmation.require(cluster, "Lines marked ! show what would be lost.", output);
        }
    }
}
