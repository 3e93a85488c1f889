package io.holdfast.node.api;

/**
 * How many clients a rehearsal has shown to work at the site that takes over.
 *
 * @param clients in its report, which lists at most {@value #MOST_CLIENTS}
 * @param backedUp of these, how many would be backed up there: they have an agent at that site, and it answered
 * @param restored of how many a sample was restored there without a problem
 * @param survivors how many others have no stand-in, and an own agent that answered that site
 */
public record RehearsalCoverage(int clients, int backedUp, int restored, int survivors) {
    /** The maximum number of clients in a report. Critical ones come first. */
    public static final int MOST_CLIENTS = 200;

    public static RehearsalCoverage of(RehearsalView report) {
        return new RehearsalCoverage(
                report.clients().size(),
                countAnswering(report, "GOES_ON"),
                (int) report.samples().stream()
                        .filter(sample -> sample.how().equals("RESTORED")
                                && sample.problems().isEmpty())
                        .map(RehearsalView.Sample::client)
                        .distinct()
                        .count(),
                countAnswering(report, "SUSPENDED"));
    }

    private static int countAnswering(RehearsalView report, String fate) {
        return (int) report.clients().stream()
                .filter(client -> client.fate().equals(fate) && client.agentAnswers())
                .count();
    }

    /** Returns a summary such as {@code 2 of 3 clients could be backed up there, 1 was restored}. */
    public String text() {
        return backedUp
                + " of "
                + (clients < MOST_CLIENTS ? "" : "the first ")
                + Counts.of(clients, "client")
                + " could be backed up there, "
                + (survivors == 0
                        ? ""
                        : survivors + " more as long as " + (survivors == 1 ? "it survives, " : "they survive, "))
                + Counts.of(restored, "was", "were")
                + " restored";
    }
}
