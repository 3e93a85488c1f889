package io.holdfast.node.service.search;

import io.holdfast.agent.orders.FileNameSearchPattern;
import io.holdfast.agent.proto.v1.FindReply;
import io.holdfast.agent.proto.v1.FindSummary;
import io.holdfast.agent.proto.v1.FoundPath;
import io.holdfast.common.PathEscaper;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.FindApi;
import io.holdfast.node.api.FoundView;
import io.holdfast.node.api.FoundView.Cause;
import io.holdfast.node.api.Moment;
import io.holdfast.node.jobs.AgentReportTruncator;
import io.holdfast.node.state.ApiErrors;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.FormatException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Function;

/**
 * Merges the agents' results of one search. Agents may be compromised, so each response is bounded and may name only its own
 * client's backups and matching paths. Beyond the limit, hits are taken round-robin so that no client crowds out another.
 * Thread-safe; no clock or I/O.
 */
final class SearchResultMerger {
    static final int MAX_BYTES_PER_AGENT = 256 << 10;

    private static final int MAX_PATH_BYTES = 16 << 10;
    private static final int MAX_TOTAL_PATH_CHARS = 2 << 20;

    /** The end of the year 9999. */
    private static final long MAX_TIME_MICROS = 253_402_300_799_000_000L;

    private static final Comparator<Ranked> DISPLAY_ORDER = Comparator.comparing(Ranked::fit)
            .thenComparingLong(r -> -r.hit.versions().getFirst().modified().micros())
            .thenComparing(r -> r.hit.client())
            .thenComparing(r -> r.hit.path());

    private final Function<byte[], FileNameSearchPattern.Fit> matcher;
    private final int limit;
    private final PriorityQueue<Ranked> topHits = new PriorityQueue<>(Comparator.comparingInt(Ranked::position)
            .thenComparing(DISPLAY_ORDER)
            .reversed());
    private final List<FoundView.Gap> gaps = new ArrayList<>();
    private long pathChars;
    private long matchedPaths;
    private int searchedClients;
    private int searchedBackups;

    /** @param position the hit's index in its agent's response */
    private record Ranked(FoundView.Hit hit, FileNameSearchPattern.Fit fit, int position) {}

    /** @throws ApiException USAGE if the pattern or the limit is invalid */
    SearchResultMerger(FindApi.Search search) {
        this.limit = search.limit();
        this.matcher = ApiErrors.parse(() -> matcherOf(search), "See: holdfast find --help");
    }

    private static Function<byte[], FileNameSearchPattern.Fit> matcherOf(FindApi.Search search) {
        int limit = search.limit();
        if (limit < 1 || limit > FileNameSearchPattern.MAX_PATHS) {
            throw new FormatException("limit", Integer.toString(limit), "1 to " + FileNameSearchPattern.MAX_PATHS);
        }
        if (search.exact() && !search.pattern().startsWith("/")) {
            throw new FormatException("path", search.pattern(), "an absolute one");
        }
        return FileNameSearchPattern.matcher(search.pattern(), search.exact());
    }

    /**
     * Merges one agent's response, reading only up to the limits.
     *
     * @param requested the backups that the agent was asked to search
     */
    void addResponse(ClusterState state, String client, List<CatalogRecord> requested, Iterator<FindReply> replies) {
        FindSummary summary = replies.hasNext() ? replies.next().getSummary() : FindSummary.getDefaultInstance();
        BitSet searched =
                BitSet.valueOf(summary.getSearched().asReadOnlyByteBuffer()).get(0, requested.size());
        List<BackupFacts> facts =
                requested.stream().map(row -> BackupFactsReader.of(state, row)).toList();
        int position = 0;
        for (long bytes = 0; position < limit && bytes < MAX_BYTES_PER_AGENT && replies.hasNext(); position++) {
            FoundPath path = replies.next().getPath();
            bytes += path.getSerializedSize();
            FileNameSearchPattern.Fit fit = isPlausible(path, searched)
                    ? matcher.apply(path.getPath().toByteArray())
                    : FileNameSearchPattern.Fit.NOT;
            if (fit == FileNameSearchPattern.Fit.NOT) {
                addGap(client, Cause.LEFT_OUT, "Its agent sent an unexpected response. Check that machine");
                return;
            }
            addHit(new Ranked(hit(client, path, requested, facts, searched), fit, position));
        }
        addCounts(
                position == 0 ? 0 : Math.clamp(summary.getPaths(), position, Integer.MAX_VALUE) - position,
                searched.cardinality());
        addGaps(client, summary, searched.cardinality(), requested.size());
    }

    private void addGaps(String client, FindSummary summary, int searched, int requested) {
        String part = searched + " of " + requested + " backups searched";
        if (searched < requested && summary.getIndexing()) {
            addGap(client, Cause.INDEXING, "Its agent is still indexing: " + part);
        } else if (searched < requested) {
            addGap(client, Cause.LEFT_OUT, part + ". " + AgentReportTruncator.quoted(summary.getProblem()));
        }
        if (summary.getTooDeep()) {
            addGap(client, Cause.LEFT_OUT, "Folders with paths of more than 8,192 bytes were not searched");
        }
    }

    private static boolean isPlausible(FoundPath path, BitSet searched) {
        return path.getPath().size() <= MAX_PATH_BYTES
                && (path.getPath().isEmpty() || path.getPath().byteAt(0) == '/')
                && path.getVersionsCount() > 0
                && path.getVersionsCount() <= Math.min(FileNameSearchPattern.MAX_VERSIONS, searched.cardinality())
                && path.getVersionsList().stream()
                        .allMatch(v -> v.getNewest() >= 0
                                && v.getOldest() >= v.getNewest()
                                && searched.get(v.getNewest())
                                && searched.get(v.getOldest()));
    }

    private static FoundView.Hit hit(
            String client, FoundPath found, List<CatalogRecord> requested, List<BackupFacts> facts, BitSet searched) {
        String path =
                found.getPath().isEmpty() ? "/" : PathEscaper.of(found.getPath().toByteArray());
        List<FoundView.Version> versions = found.getVersionsList().stream()
                .map(v -> new FoundView.Version(
                        v.getFolder(),
                        AgentReportTruncator.clampCount(v.getSize()),
                        Moment.of(Math.clamp(v.getMtimeMicros(), -MAX_TIME_MICROS, MAX_TIME_MICROS)),
                        requested.get(v.getNewest()).piece(),
                        Moment.of(facts.get(v.getOldest()).timeMicros()),
                        Moment.of(facts.get(v.getNewest()).timeMicros()),
                        Math.clamp(v.getPieces(), 1, requested.size()),
                        facts.get(v.getNewest()).labelOf(path).word()))
                .toList();
        int later = searched.previousSetBit(found.getVersions(0).getNewest() - 1);
        while (later >= 0 && !facts.get(later).showsDeletionOf(path)) {
            later = searched.previousSetBit(later - 1);
        }
        return new FoundView.Hit(
                client,
                path,
                versions,
                Math.clamp(found.getAllVersions(), versions.size(), requested.size()),
                later < 0 ? null : Moment.of(facts.get(later).timeMicros()));
    }

    private synchronized void addHit(Ranked ranked) {
        topHits.add(ranked);
        matchedPaths++;
        pathChars += ranked.hit.path().length();
        while (topHits.size() > limit || pathChars > MAX_TOTAL_PATH_CHARS) {
            pathChars -= topHits.remove().hit.path().length();
        }
    }

    private synchronized void addCounts(long omittedPaths, int searched) {
        matchedPaths += omittedPaths;
        searchedBackups += searched;
        searchedClients += searched > 0 ? 1 : 0;
    }

    synchronized void addGap(String client, Cause cause, String message) {
        gaps.add(new FoundView.Gap(client, cause, message));
    }

    synchronized FoundView view() {
        return new FoundView(
                topHits.stream().sorted(DISPLAY_ORDER).map(Ranked::hit).toList(),
                matchedPaths,
                searchedClients,
                searchedBackups,
                gaps.stream()
                        .sorted(Comparator.comparing(FoundView.Gap::client))
                        .toList());
    }
}
