package io.holdfast.node.service;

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
    static final int MAX_BYTES = 256 << 10;

    private static final int MAX_PATH_BYTES = 16 << 10;

    private static final int MAX_CHARS = 2 << 20;

    /** The end of the year 9999. */
    private static final long LAST_MICROS = 253_402_300_799_000_000L;

    private static final Comparator<Ranked> SHOWN =
            Comparator.comparing(Ranked::fit)
                    .thenComparingLong(r -> -r.hit.versions().getFirst().modified().micros())
                    .thenComparing(r -> r.hit.client())
                    .thenComparing(r -> r.hit.path());

    private final Function<byte[], FileNameSearchPattern.Fit> judge;
    private final int limit;
    private final PriorityQueue<Ranked> kept =
            new PriorityQueue<>(
                    Comparator.comparingInt(Ranked::turn).thenComparing(SHOWN).reversed());
    private final List<FoundView.Gap> gaps = new ArrayList<>();
    private long chars;
    private long paths;
    private int clients;
    private int pieces;

    /** @param position the hit's index in its agent's response */
    private record Ranked(FoundView.Hit hit, FileNameSearchPattern.Fit fit, int turn) {}

    /** @throws ApiException USAGE if the pattern or the limit is invalid */
    SearchResultMerger(FindApi.Search search) {
        this.limit = search.limit();
        try {
            if (limit < 1 || limit > FileNameSearchPattern.MAX_PATHS) {
                throw new FormatException(
                        "limit",
                        Integer.toString(limit),
                        0,
                        "1 to " + FileNameSearchPattern.MAX_PATHS);
            }
            if (search.exact() && !search.pattern().startsWith("/")) {
                throw new FormatException("path", search.pattern(), 0, "an absolute one");
            }
            this.judge = FileNameSearchPattern.judge(search.pattern(), search.exact());
        } catch (FormatException e) {
            throw new ApiException(
                    ApiException.Kind.USAGE,
                    String.valueOf(e.getMessage()),
                    "See: holdfast find --help");
        }
    }

    /**
     * Merges one agent's response, reading only up to the limits.
     *
     * @param requested the backups that the agent was asked to search
     */
    void answer(
            ClusterState state,
            String client,
            List<CatalogRecord> asked,
            Iterator<FindReply> replies) {
        FindSummary summary =
                replies.hasNext() ? replies.next().getSummary() : FindSummary.getDefaultInstance();
        BitSet searched =
                BitSet.valueOf(summary.getSearched().asReadOnlyByteBuffer()).get(0, asked.size());
        List<BackupFacts> facts =
                asked.stream().map(row -> BackupFactsReader.of(state, row)).toList();
        int turn = 0;
        for (long bytes = 0; turn < limit && bytes < MAX_BYTES && replies.hasNext(); turn++) {
            FoundPath path = replies.next().getPath();
            bytes += path.getSerializedSize();
            FileNameSearchPattern.Fit fit =
                    isPossible(path, searched)
                            ? judge.apply(path.getPath().toByteArray())
                            : FileNameSearchPattern.Fit.NOT;
            if (fit == FileNameSearchPattern.Fit.NOT) {
                gap(
                        client,
                        Cause.LEFT_OUT,
                        "Its agent sent an unexpected response. Check that machine");
                return;
            }
            keep(new Ranked(hit(client, path, asked, facts, searched), fit, turn));
        }
        count(
                turn == 0 ? 0 : Math.clamp(summary.getPaths(), turn, Integer.MAX_VALUE) - turn,
                searched.cardinality());
        tellGaps(client, summary, searched.cardinality(), asked.size());
    }

    private void tellGaps(String client, FindSummary summary, int searched, int asked) {
        String part = searched + " of " + asked + " backups searched";
        if (searched < asked && summary.getIndexing()) {
            gap(client, Cause.INDEXING, "Its agent is still indexing: " + part);
        } else if (searched < asked) {
            gap(
                    client,
                    Cause.LEFT_OUT,
                    part + ". " + AgentReportTruncator.quoted(summary.getProblem()));
        }
        if (summary.getTooDeep()) {
            gap(
                    client,
                    Cause.LEFT_OUT,
                    "Folders with paths of more than 8,192 bytes were not searched");
        }
    }

    private static boolean isPossible(FoundPath path, BitSet searched) {
        return path.getPath().size() <= MAX_PATH_BYTES
                && (path.getPath().isEmpty() || path.getPath().byteAt(0) == '/')
                && path.getVersionsCount() > 0
                && path.getVersionsCount()
                        <= Math.min(FileNameSearchPattern.MAX_VERSIONS, searched.cardinality())
                && path.getVersionsList().stream()
                        .allMatch(v ->
                                v.getNewest() >= 0
                                        && v.getOldest() >= v.getNewest()
                                        && searched.get(v.getNewest())
                                        && searched.get(v.getOldest()));
    }

    private static FoundView.Hit hit(
            String client,
            FoundPath found,
            List<CatalogRecord> asked,
            List<BackupFacts> facts,
            BitSet searched) {
        String path =
                found.getPath().isEmpty() ? "/" : PathEscaper.of(found.getPath().toByteArray());
        List<FoundView.Version> versions =
                found.getVersionsList().stream()
                        .map(v ->
                                new FoundView.Version(
                                        v.getFolder(),
                                        AgentReportTruncator.count(v.getSize()),
                                        Moment.of(
                                                Math.clamp(
                                                        v.getMtimeMicros(),
                                                        -LAST_MICROS,
                                                        LAST_MICROS)),
                                        asked.get(v.getNewest()).piece(),
                                        Moment.of(facts.get(v.getOldest()).timeMicros()),
                                        Moment.of(facts.get(v.getNewest()).timeMicros()),
                                        Math.clamp(v.getPieces(), 1, asked.size()),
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
                Math.clamp(found.getAllVersions(), versions.size(), asked.size()),
                later < 0 ? null : Moment.of(facts.get(later).timeMicros()));
    }

    private synchronized void keep(Ranked ranked) {
        kept.add(ranked);
        paths++;
        chars += ranked.hit.path().length();
        while (kept.size() > limit || chars > MAX_CHARS) {
            chars -= kept.remove().hit.path().length();
        }
    }

    private synchronized void count(long untold, int searched) {
        paths += untold;
        pieces += searched;
        clients += searched > 0 ? 1 : 0;
    }

    synchronized void gap(String client, Cause cause, String message) {
        gaps.add(new FoundView.Gap(client, cause, message));
    }

    synchronized FoundView view() {
        return new FoundView(
                kept.stream().sorted(SHOWN).map(Ranked::hit).toList(),
                paths,
                clients,
                pieces,
                gaps.stream().sorted(Comparator.comparing(FoundView.Gap::client)).toList());
    }
}
