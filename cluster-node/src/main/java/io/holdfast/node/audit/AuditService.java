package io.holdfast.node.audit;

import io.holdfast.common.ErrorText;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.AuditApi;
import io.holdfast.node.api.AuditView;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Moment;
import io.holdfast.replication.state.AuditChain;
import io.holdfast.standard.AuditEntry;
import io.holdfast.standard.Deed;
import io.holdfast.standard.Letters;
import io.holdfast.standard.Micros;
import io.holdfast.standard.NotedDeed;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;

/** Serves audit log queries from this node's cluster state and archive. Returns only verified entries. Thread-safe. */
final class AuditService implements AuditApi {
    private static final int MAX_PARTS_PER_CALL = 20;
    private static final int MAX_PROBLEMS = 20;

    private final AuditLogSync sync;
    private final AuditArchive archive;
    private final AuditSpool spool;
    private final AuditPeers peers;

    /** Allows only one full scan of the archive at a time. */
    private final Object scanLock = new Object();

    AuditService(AuditLogSync sync, AuditArchive archive, AuditSpool spool, AuditPeers peers) {
        this.sync = sync;
        this.archive = archive;
        this.spool = spool;
        this.peers = peers;
    }

    @Override
    public AuditPage audit(AuditFilter filter) {
        Predicate<AuditView> matcher = matcher(filter);
        List<NotedDeed> spooled = spool.all(); // read first, so an event appended meanwhile is in the spool or the
        // chain
        AuditChain chain = peers.state().auditChain();
        int limit = Math.clamp(filter.limit(), 1, AuditFilter.MOST);
        long next = filter.before() == null ? chain.size() + 1 : Math.clamp(filter.before(), 1, chain.size() + 1);
        List<AuditView> found = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        for (int parts = 0; next > 1 && found.size() < limit && parts < MAX_PARTS_PER_CALL; parts++) {
            long part = AuditEntry.partOf(next - 1);
            long first = part * AuditEntry.PART + 1;
            try {
                List<String> lines = verifiedLines(chain, part);
                while (next > first && found.size() < limit) {
                    AuditEntry entry =
                            AuditEntry.read(lines.get((int) (--next - first))).orElseThrow();
                    Optional.of(AuditView.of(entry.number(), entry.noted(), entry.carriedBy()))
                            .filter(matcher)
                            .ifPresent(found::add);
                    if (filter.since() != null && Moment.isToCome(filter.since(), Micros.of(entry.entered()))) {
                        next = 1; // earlier entries are older still: events are appended after
                        // they occur
                    }
                }
            } catch (ApiException e) {
                problems.add(e.getMessage());
                next = first;
            }
        }
        List<NotedDeed> waiting =
                spooled.stream().filter(n -> !chain.contains(n, false)).toList();
        sync.problem().ifPresent(why -> problems.add("Node " + peers.nodeId() + " cannot write the audit log: " + why));
        Optional.of(sync.submitProblem())
                .filter(why -> !why.isEmpty() && !waiting.isEmpty())
                .ifPresent(problems::add);
        return new AuditPage(
                peers.nodeId(),
                chain.size(),
                chain.headHash(),
                found,
                next > 1 ? next : null,
                waiting.size(),
                waiting.reversed().stream()
                        .map(n -> AuditView.of(0, n, ""))
                        .filter(matcher)
                        .limit(filter.before() == null ? limit : 0)
                        .toList(),
                problems);
    }

    private static Predicate<AuditView> matcher(AuditFilter filter) {
        String result = filter.result() == null
                ? null
                : Deed.Result.ofWord(filter.result()).word();
        String text = Objects.requireNonNullElse(filter.text(), "").transform(Letters::lower);
        long since = Objects.requireNonNullElse(filter.since(), 0L);
        return e -> (filter.who() == null || e.who().equals(filter.who()))
                && (result == null || e.result().equals(result))
                && e.time().micros() >= since
                && String.join(" ", e.who(), e.action(), e.subject(), e.detail(), e.from(), e.said())
                        .transform(Letters::lower)
                        .contains(text);
    }

    @Override
    public List<String> auditPart(long part) {
        AuditChain chain = peers.state().auditChain();
        if (part < 0 || part > chain.newestPart()) {
            throw ApiException.notFound(
                    "The audit log has no part %s at node %s: it has %s entries"
                            .formatted(part, peers.nodeId(), chain.size()),
                    "See: holdfast audit list");
        }
        return verifiedLines(chain, part);
    }

    private List<String> verifiedLines(AuditChain chain, long part) {
        List<String> inState = chain.lines(part);
        return inState.isEmpty() ? readVerified(chain, part) : inState;
    }

    private List<String> readVerified(AuditChain chain, long part) {
        String flaw;
        try {
            List<String> all = archive.read(part);
            // The newest file may have grown since.
            List<String> lines = part < chain.newestPart()
                    ? all
                    : all.stream().limit(chain.size() - part * AuditEntry.PART).toList();
            flaw = chain.findMismatch(part, lines).orElse("");
            if (flaw.isEmpty()) {
                return lines;
            }
        } catch (IOException e) {
            flaw = ErrorText.of(e);
        }
        sync.scheduleRepair(part);
        throw ApiException.unavailable(
                "In " + archive.file(part) + " of node " + peers.nodeId() + ", " + flaw,
                "The node fetches that file again, if another one has it; see: holdfast audit verify");
    }

    @Override
    public List<AuditProof> verifyAudit() {
        List<AuditProof> proofs = new ArrayList<>(List.of(verifyLocal()));
        if (Caller.current().map(Caller::forwardedBy).isEmpty()) {
            peers.otherNodes().forEach(node -> proofs.add(verifyPeer(node)));
        }
        return proofs;
    }

    private AuditProof verifyLocal() {
        List<String> problems = new ArrayList<>();
        AuditChain chain = peers.state().auditChain();
        try {
            chain = sync.archiveChain();
        } catch (IOException e) {
            problems.add("Node " + peers.nodeId() + " cannot write its copy: " + ErrorText.of(e));
        }
        chain.missingEventsByNode()
                .forEach((node, count) -> problems.add(
                        "%s audit entries of node %s are missing after a failover. They are added when a node that has them returns"
                                .formatted(count, node)));
        int bad = 0;
        synchronized (scanLock) {
            for (long part = 0; part <= chain.newestPart(); part++) {
                try {
                    var _ = readVerified(chain, part);
                } catch (ApiException e) {
                    sync.repairSoon(part);
                    if (++bad <= MAX_PROBLEMS) {
                        problems.add(e.getMessage());
                    }
                }
            }
        }
        if (bad > MAX_PROBLEMS) {
            problems.add(
                    "%s more files of node %s are damaged or missing".formatted(bad - MAX_PROBLEMS, peers.nodeId()));
        }
        return new AuditProof(peers.nodeId(), true, chain.size(), chain.headHash(), problems);
    }

    /** Has another node verify its copy, and compares its chain with this node's. */
    private AuditProof verifyPeer(String node) {
        String why = "it does not answer";
        try {
            if (peers.isReachable(node)) {
                AuditProof proof = peers.clientFor(node).verifyAudit().getFirst();
                AuditChain chain = peers.state().auditChain();
                long common = Math.min(chain.size(), proof.size());
                long part = AuditEntry.partOf(common);
                List<String> problems = new ArrayList<>(proof.problems());
                if (common > 0
                        && !(common == proof.size()
                                ? containsHash(verifiedLines(chain, part), proof.head())
                                : containsHash(peers.clientFor(node).auditPart(part), chain.headHash()))) {
                    problems.add(
                            "Nodes %s and %s have different chains at entry %s: one has not reconciled after a failover, or its state was changed"
                                    .formatted(node, peers.nodeId(), common));
                }
                return new AuditProof(node, true, proof.size(), proof.head(), problems);
            }
        } catch (ApiException e) {
            why = e.getMessage();
        }
        return new AuditProof(node, false, 0, "", List.of("The copy of node " + node + " was not checked: " + why));
    }

    private static boolean containsHash(List<String> lines, String hash) {
        return lines.stream().map(AuditEntry::hashOf).anyMatch(hash::equals);
    }

    @Override
    public AuditSize enterDeeds(NotedDeeds deeds) {
        Caller node = Caller.current()
                .filter(Caller::isNode)
                .orElseThrow(() -> ApiException.refused(
                        "Refused: only nodes write into the audit log", "See: holdfast audit --help"));
        try {
            sync.append(
                    node.id(),
                    deeds.lines().stream()
                            .map(line -> NotedDeed.parse(String.valueOf(line)))
                            .toList(),
                    deeds.carried());
        } catch (IOException e) {
            throw ApiException.unavailable(
                    "Node %s, which leads, cannot write its copy of the audit log: %s"
                            .formatted(peers.nodeId(), ErrorText.of(e)),
                    "See: holdfast status");
        }
        return new AuditSize(peers.state().auditChain().size());
    }
}
