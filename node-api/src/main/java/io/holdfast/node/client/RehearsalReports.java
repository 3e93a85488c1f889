package io.holdfast.node.client;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import io.holdfast.node.api.OutlookView;
import io.holdfast.node.api.RehearsalCoverage;
import io.holdfast.node.api.RehearsalView;
import io.holdfast.standard.RehearsalResource;
import io.holdfast.standard.Resource;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Parses the rehearsal reports stored in the cluster state. Pure. */
public final class RehearsalReports {
    private RehearsalReports() {}

    /** Summarizes the newest {@value OutlookView#MOST_REHEARSALS} reports, newest first. */
    public static List<OutlookView.Rehearsal> inShort(Stream<Resource> reports) {
        return reports.sorted(Comparator.comparing(Resource::name).reversed())
                .limit(OutlookView.MOST_REHEARSALS)
                .map(RehearsalReports::summarize)
                .toList();
    }

    /** Summarizes an unreadable report as FAILED rather than throwing, so that the others are still listed. */
    private static OutlookView.Rehearsal summarize(Resource resource) {
        return parseReport(resource)
                .map(r -> new OutlookView.Rehearsal(
                        resource.id(),
                        r.started(),
                        r.verdict(),
                        r.rto(),
                        r.gaps().size(),
                        mainFinding(r),
                        RehearsalCoverage.of(r)))
                .orElseGet(() -> new OutlookView.Rehearsal(
                        resource.id(),
                        null,
                        RehearsalView.Verdict.FAILED,
                        new RehearsalView.Rto(null, null, null, null),
                        0,
                        "Report " + resource.name() + " cannot be read",
                        null));
    }

    /** Empty if it cannot be read. */
    public static Optional<RehearsalView> parseReport(Resource resource) {
        try {
            return Optional.ofNullable(ApiJson.read(
                            RehearsalResource.of(resource).report(), new TypeReference<RehearsalView>() {}))
                    .filter(r -> r.verdict() != null && r.rto() != null);
        } catch (JsonProcessingException e) {
            return Optional.empty();
        }
    }

    private static String mainFinding(RehearsalView report) {
        if (!report.problems().isEmpty()) {
            return report.problems().getFirst();
        }
        long restored = report.samples().stream()
                .filter(s -> s.how().equals("RESTORED"))
                .count();
        long sealed = report.samples().size() - restored;
        return report.samples().isEmpty()
                ? "no backup was tried"
                : restored + " restored and compared" + (sealed == 0 ? "" : ", " + sealed + " checked without a key");
    }
}
