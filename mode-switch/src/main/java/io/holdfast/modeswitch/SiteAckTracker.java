package io.holdfast.modeswitch;

import io.holdfast.standard.Epoch;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Computes which log entries survive the loss of either site. The leader keeps one per lineage and epoch, and feeds it every
 * {@link SiteAck}. No clock, threads or I/O; guarded by its own monitor.
 *
 * <p>An index is protected when {@code quorum} members of the other site, and with the leader a quorum
 * of its own, have acknowledged it. The own quorum matters when the other site is silent and the
 * operator promotes the own site again, from a quorum of its logs: Raft may have committed the entry
 * with one own member, and two of the other site. A member counts while
 *
 * <ul>
 *   <li>it is one of those sites' members;
 *   <li>its storage has passed its barrier: it has everything that the leader's log held when the leader first heard of it. Without
 *       the barrier a promotion could read it instead of a member that holds a protected entry;
 *   <li>no other storage of the same member may be the current one. A member that shows up with another incarnation has lost its
 *       storage, or a message of the lost one arrives late: incarnations have no order. Neither counts, at once, until one acknowledges an
 *       entry that was appended after that moment, which no lost storage can. The others are then retired. On an idle cluster, the
 *       leader has to append something: {@link #needsNoOpEntry};
 *   <li>it has promised no higher epoch: such a member is joining another lineage.
 * </ul>
 *
 * <p>So every member begins behind a barrier, and {@link #admit} is for those known to be complete: the
 * first members of a lineage that this leader has seeded.
 */
public final class SiteAckTracker {
    private final UUID lineage;
    private final Epoch epoch;
    private final Set<String> peerMembers;
    private final int peerQuorum;
    private final Set<String> ownMembers;
    private final int ownQuorum;
    private final EnabledProtocolRules rules;
    private final Map<String, Member> members = new HashMap<>();

    /** One member's possibly live storages, by incarnation, and its retired ones. */
    private static final class Member {
        final Map<UUID, Storage> storages = new HashMap<>(2);
        final Set<UUID> retired = new HashSet<>(0);

        /** The live storage or, while that is unknown, the most recently discovered one. */
        Storage current;

        Member(Storage first) {
            current = first;
            storages.put(first.incarnation, first);
        }

        /** Whether the member's live storage is known. */
        boolean isSettled() {
            return storages.size() == 1;
        }
    }

    private static final class Storage {
        final UUID incarnation;
        long barrierIndex;
        boolean admitted;
        long ackedIndex = -1;

        @Nullable
        Epoch promise;

        Storage(UUID incarnation, long barrierIndex, boolean admitted) {
            this.incarnation = incarnation;
            this.barrierIndex = barrierIndex;
            this.admitted = admitted;
        }
    }

    /**
     * A member's acknowledgement status.
     *
     * @param incarnation that of its current storage
     * @param index the highest acknowledged index; -1 for none
     * @param admitted whether it has passed its barrier
     * @param counts whether it currently counts towards protection
     */
    public record Standing(String node, UUID incarnation, long index, boolean admitted, boolean counts) {}

    /**
     * Creates a tracker for a leader that is its site's only member.
     *
     * @param epoch the leader's epoch; members that have promised a higher one do not count
     * @param peerQuorum how many of the other site's members must have an entry: 1 of 1, 2 of 2 or 2 of 3
     */
    public SiteAckTracker(UUID lineage, Epoch epoch, Set<String> peerMembers, int peerQuorum) {
        this(lineage, epoch, peerMembers, peerQuorum, Set.of(), 0, EnabledProtocolRules.ALL);
    }

    /**
     * @param ownMembers the other members of the leader's site
     * @param ownQuorum how many of them must have an entry: one less than the site's quorum, since the leader has what it
     *     commits
     */
    public SiteAckTracker(
            UUID lineage, Epoch epoch, Set<String> peerMembers, int peerQuorum, Set<String> ownMembers, int ownQuorum) {
        this(lineage, epoch, peerMembers, peerQuorum, ownMembers, ownQuorum, EnabledProtocolRules.ALL);
    }

    SiteAckTracker(
            UUID lineage,
            Epoch epoch,
            Set<String> peerMembers,
            int peerQuorum,
            Set<String> ownMembers,
            int ownQuorum,
            EnabledProtocolRules rules) {
        if (peerQuorum < 1 || 2 * peerQuorum <= peerMembers.size()) {
            throw new IllegalArgumentException(
                    "quorum %s of %s members; expected more than half, so that any two quorums meet"
                            .formatted(peerQuorum, peerMembers.size()));
        }
        if (ownQuorum < 0 || ownQuorum > ownMembers.size()) {
            throw new IllegalArgumentException(
                    "own quorum " + ownQuorum + " of " + ownMembers.size() + " other members");
        }
        this.lineage = lineage;
        this.epoch = epoch;
        this.peerMembers = Set.copyOf(peerMembers);
        this.peerQuorum = rules.isEnabled(ProtocolRule.ACK_QUORUM) ? peerQuorum : 1;
        this.ownMembers = Set.copyOf(ownMembers);
        this.ownQuorum = rules.isEnabled(ProtocolRule.ACK_OF_OWN_QUORUM) ? ownQuorum : 0;
        this.rules = rules;
    }

    public UUID lineage() {
        return lineage;
    }

    public Epoch epoch() {
        return epoch;
    }

    /** The members of the other site; with none, nothing is ever protected. */
    public Set<String> peerMembers() {
        return peerMembers;
    }

    private boolean isTracked(String node) {
        return peerMembers.contains(node) || ownMembers.contains(node);
    }

    /** Admits a member without a barrier, because it is known to have lost nothing of this lineage. */
    public synchronized void admit(String node, UUID incarnation) {
        if (isTracked(node)) {
            members.put(node, new Member(new Storage(incarnation, -1, true)));
        }
    }

    /**
     * Records an acknowledgement; repeated and reordered ones are harmless.
     *
     * @param leaderLastIndex last entry in the leader's log now, committed or not: the barrier, when
     *     the member's incarnation is new
     * @return whether the member counts now, with this storage
     */
    public synchronized boolean recordAck(SiteAck ack, long leaderLastIndex) {
        if (!ack.lineage().equals(lineage) || !isTracked(ack.node())) {
            return false;
        }
        Member member = members.get(ack.node());
        if (member != null && member.retired.contains(ack.incarnation())) {
            return false;
        }
        Storage storage;
        if (member == null) {
            storage = new Storage(ack.incarnation(), leaderLastIndex, false);
            member = new Member(storage);
            members.put(ack.node(), member);
        } else {
            storage = findOrAddStorage(member, ack.incarnation(), leaderLastIndex);
        }
        Epoch known = storage.promise;
        if (known == null || ack.promise().compareTo(known) > 0) {
            storage.promise = ack.promise();
        }
        if (ack.promise().compareTo(epoch) <= 0 || !rules.isEnabled(ProtocolRule.SEAL)) {
            storage.ackedIndex = Math.max(storage.ackedIndex, ack.index());
        }
        if (storage.ackedIndex >= storage.barrierIndex || !rules.isEnabled(ProtocolRule.READMISSION_BARRIER)) {
            storage.admitted = true;
            retireOthers(member, storage);
        }
        return countsForQuorum(storage);
    }

    private Storage findOrAddStorage(Member member, UUID incarnation, long leaderLastIndex) {
        Storage known = member.storages.get(incarnation);
        if (known != null) {
            return known;
        }
        if (!rules.isEnabled(ProtocolRule.INCARNATION)) {
            return member.current;
        }
        if (!rules.isEnabled(ProtocolRule.LIVING_STORAGE)) {
            return replaceStorage(member, incarnation, leaderLastIndex);
        }
        Storage other = new Storage(incarnation, leaderLastIndex + 1, false);
        if (!rules.isEnabled(ProtocolRule.RESET_MATCH)) {
            other.ackedIndex = member.current.ackedIndex;
            other.admitted = member.current.admitted;
        }
        for (Storage storage : member.storages.values()) {
            storage.barrierIndex = leaderLastIndex + 1;
            storage.admitted = false;
        }
        member.storages.put(incarnation, other);
        member.current = other;
        return other;
    }

    /** Assumes that the last discovered storage is the live one. Used only with {@link ProtocolRule#LIVING_STORAGE} disabled. */
    private static Storage replaceStorage(Member member, UUID incarnation, long leaderLastIndex) {
        Storage other = new Storage(incarnation, leaderLastIndex, false);
        member.retired.addAll(member.storages.keySet());
        member.storages.clear();
        member.storages.put(incarnation, other);
        member.current = other;
        return other;
    }

    /** Retires a member's other storages: only the live one can acknowledge an entry appended after both were seen. */
    private static void retireOthers(Member member, Storage alive) {
        if (!member.isSettled()) {
            member.storages.remove(alive.incarnation);
            member.retired.addAll(member.storages.keySet());
            member.storages.clear();
            member.storages.put(alive.incarnation, alive);
            member.current = alive;
        }
    }

    private boolean countsForQuorum(Storage storage) {
        Epoch promise = storage.promise;
        return storage.admitted
                && promise != null
                && (promise.compareTo(epoch) <= 0 || !rules.isEnabled(ProtocolRule.SEAL));
    }

    /**
     * Whether the leader should append a no-op: a member has shown two storages, and only a new entry can identify the live
     * one.
     */
    public synchronized boolean needsNoOpEntry(long leaderLastIndex) {
        for (Member member : members.values()) {
            if (!member.isSettled() && member.current.barrierIndex > leaderLastIndex) {
                return true;
            }
        }
        return false;
    }

    /** Returns the highest index that survives the loss of either site; -1 for none. Decreases when a member is wiped. */
    public synchronized long protectedIndex() {
        if (!rules.isEnabled(ProtocolRule.ACK_OF_OTHER_SITE)) {
            return Long.MAX_VALUE;
        }
        return Math.min(quorumIndex(peerMembers, peerQuorum), quorumIndex(ownMembers, ownQuorum));
    }

    /** Returns the highest index that a quorum of the other site has; -1 for none. */
    public synchronized long otherSiteIndex() {
        return quorumIndex(peerMembers, peerQuorum);
    }

    /** Returns the highest index that enough other members of this site have; {@link Long#MAX_VALUE} if none are needed. */
    public synchronized long ownSiteIndex() {
        return quorumIndex(ownMembers, ownQuorum);
    }

    /** The largest index that {@code needed} of these members have acknowledged. */
    private long quorumIndex(Set<String> candidates, int needed) {
        if (needed == 0) {
            return Long.MAX_VALUE;
        }
        long[] indexes = new long[candidates.size()];
        int count = 0;
        for (String node : candidates) {
            Member member = members.get(node);
            if (member != null && countsForQuorum(member.current)) {
                int at = count++;
                while (at > 0 && indexes[at - 1] < member.current.ackedIndex) {
                    indexes[at] = indexes[at - 1];
                    at--;
                }
                indexes[at] = member.current.ackedIndex;
            }
        }
        return count < needed ? -1 : indexes[needed - 1];
    }

    /** Returns the incarnation of a member's current storage; null if the member is unknown. */
    synchronized @Nullable UUID incarnationOf(String node) {
        Member member = members.get(node);
        return member == null ? null : member.current.incarnation;
    }

    /** Returns the status of every known member, sorted by name. */
    public synchronized List<Standing> memberStatuses() {
        return members.entrySet().stream()
                .map(e -> {
                    Storage current = e.getValue().current;
                    return new Standing(
                            e.getKey(),
                            current.incarnation,
                            current.ackedIndex,
                            current.admitted,
                            countsForQuorum(current));
                })
                .sorted(Comparator.comparing(Standing::node))
                .toList();
    }
}
