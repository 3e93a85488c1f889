package io.holdfast.modeswitch;

import io.holdfast.modeswitch.SimLog.Entry;
import io.holdfast.modeswitch.SimLog.Kind;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The invariants of DESIGN.md, looked at after every event from outside. */
final class SimChecks {
    /** @param planned epoch that it follows, where it is a planned move */
    private record Activation(
            Epoch epoch, long at, Entry[] log, @Nullable Epoch planned) {
        boolean holds(Entry entry) {
            for (int i = log.length - 1; i >= 0; i--) {
                if (log[i] == entry) {
                    return true;
                }
            }
            return false;
        }
    }

    private record Ack(Entry entry, Epoch epoch) {}

    /**
     * Where CATCHUP began.
     *
     * @param last the newest entry then
     * @param storages what the leader took for each member's storage then; null for one not heard of
     */
    private record CatchUp(Entry last, @Nullable UUID[] storages) {}

    private final Simulation world;
    private final Map<Epoch, Site> owners = new HashMap<>();
    private final List<Activation> activations = new ArrayList<>();
    private final List<Entry> protectedEntries = new ArrayList<>();
    private final List<Ack> acks = new ArrayList<>();
    private final Set<Epoch> forced = new HashSet<>();

    /** Epochs to which a site took its move back, and what it had been in. */
    private final Map<Epoch, Epoch> takenBack = new HashMap<>();

    /** Those, and all others that an operator began. */
    private final Set<Epoch> commanded = new HashSet<>();

    private final Map<Epoch, Set<String>> granted = new HashMap<>();

    /** When a quorum of an epoch's site had promised it. */
    private final Map<Epoch, Long> sealedAt = new HashMap<>();

    private final Epoch[] promised;
    private final long[][] answeredAt;
    private final @Nullable CatchUp[] catchUps;

    SimChecks(Simulation world, int members) {
        this.world = world;
        promised = new Epoch[members];
        answeredAt = new long[members][members];
        catchUps = new CatchUp[members];
    }

    static String show(long encoded) {
        return encoded == 0 ? "nothing" : Epoch.decode(encoded).toString();
    }

    void first(Epoch epoch, Entry opening) {
        owners.put(epoch, epoch.site());
        activations.add(new Activation(epoch, 0, new Entry[] {opening}, null));
    }

    /**
     * An operator began an epoch.
     *
     * @param answers for two active sites, too: it is one of a lineage of its own
     */
    void commanded(Epoch epoch, boolean answers) {
        commanded.add(epoch);
        if (answers) {
            forced.add(epoch);
        }
    }

    void takenBack(Epoch epoch, Epoch parent) {
        takenBack.put(epoch, parent);
    }

    /** Whether a site takes its move back to this epoch, while an operator has forced the other one. */
    private boolean isDisputed(Epoch epoch) {
        Epoch parent = takenBack.get(epoch);
        return parent != null
                && !wasActivated(epoch)
                && commanded.stream().anyMatch(o -> o.site() != epoch.site() && o.compareTo(parent) > 0);
    }

    boolean answeredFor(SiteState.Attempt attempt) {
        return forced.contains(attempt.epoch());
    }

    boolean wasActivated(Epoch epoch) {
        return owners.containsKey(epoch);
    }

    // ---- I13

    void promises(SimMember m) {
        Epoch before = promised[m.index];
        Epoch now = m.state.promise();
        if (before != null && before.compareTo(now) > 0) {
            throw new SimViolation("I13: promise of " + m.id + " fell from " + before + " to " + now);
        }
        promised[m.index] = now;
        if (promisesOf(now.site(), now) >= m.config.ownQuorum()) {
            sealedAt.putIfAbsent(now, world.now);
        }
    }

    /** Its storage, and the promise in it, is gone. */
    void wiped(SimMember m) {
        promised[m.index] = null;
    }

    void granted(SimMember m, Epoch epoch) {
        if (m.diskPromise.compareTo(epoch) < 0) {
            throw new SimViolation(
                    "I13: " + m.id + " granted " + epoch + " but has only " + m.diskPromise + " on disk");
        }
        granted.computeIfAbsent(epoch, e -> new HashSet<>()).add(m.id);
    }

    /** On disk, or it was when it was granted: the storage may be lost since. */
    private boolean promised(SimMember o, Epoch epoch) {
        return o.diskPromise.compareTo(epoch) >= 0
                || granted.getOrDefault(epoch, Set.of()).contains(o.id);
    }

    private int promisesOf(Site site, Epoch epoch) {
        int count = 0;
        for (SimMember o : world.members) {
            count += o.site() == site && promised(o, epoch) ? 1 : 0;
        }
        return count;
    }

    // ---- I1, I2, I7, seal: a site becomes active

    void seeded(SimLog log, Epoch epoch) {
        Epoch last = log.epochAt(log.length);
        if (last != null && epoch.compareTo(last) <= 0 && !world.isPlanned(epoch)) {
            throw new SimViolation("I14: lineage " + epoch + " seeded from " + last);
        }
    }

    void activated(SimMember m, Epoch epoch) {
        Site site = m.site();
        Site owner = owners.putIfAbsent(epoch, site);
        if (owner != null && owner != site) {
            throw new SimViolation("I1: epoch " + epoch + " owned by " + owner + " and " + site);
        }
        if (owner != null) {
            return;
        }
        SimLog log = seededLog(m);
        Entry[] entries = log == null ? new Entry[0] : java.util.Arrays.copyOf(log.entries, log.length);
        Epoch parent = planned(epoch, entries) ? world.plannedFrom(epoch) : null;
        activations.add(new Activation(epoch, world.now, entries, parent));
        world.counts.promotions++;
        if (m.state.lineage().equals(epoch)) {
            int durable = promisesOf(site, epoch);
            if (durable < m.config.ownQuorum()) {
                throw new SimViolation("seal: " + epoch + " active with the durable promise of " + durable);
            }
        }
        int stamp = world.stamp(entries);
        for (Entry entry : protectedEntries) {
            if (world.stamps[entry.id] != stamp) {
                throw new SimViolation("I2: " + entry + ", once PROTECTED, is not in the log of " + epoch);
            }
        }
        if (parent != null) {
            world.counts.switchovers++;
            boolean leaves = parent.site() != epoch.site();
            if (leaves && log != null && SimShell.openJobs(log, log.length) > 0) {
                throw new SimViolation(
                        "I7: the planned move " + parent + " to " + epoch + " left the data of a backup behind");
            }
            for (Ack ack : acks) {
                if (ack.epoch().equals(parent) && world.stamps[ack.entry().id] != stamp) {
                    throw new SimViolation("I7: the planned move " + parent + " to " + epoch + " lost " + ack.entry());
                }
            }
        }
        for (SimMember o : world.members) {
            if (o.site() != site && world.serves(o)) {
                world.counts.forcedBesideActive++;
            }
        }
    }

    /** A member that has only just joined is the first to be active where the opener died before its services began. */
    private @Nullable SimLog seededLog(SimMember m) {
        SimLog own = m.log;
        for (SimMember o : world.members) {
            if (own != null && !own.whole() && o.log != null && o.log.group == own.group && o.log.whole()) {
                return o.log;
            }
        }
        return own;
    }

    /** A takeover (P3) that was lost with the disks of all who had applied it. */
    private boolean isLost(Epoch epoch) {
        return !world.isLineage(epoch)
                && java.util.Arrays.stream(world.members).allMatch(o -> o.diskPromise.compareTo(epoch) < 0);
    }

    /** Whether the EpochChange that counts is that of a planned move: others may have failed. */
    private static boolean planned(Epoch epoch, Entry[] log) {
        for (int i = log.length - 1; i >= 0; i--) {
            if (epoch.equals(log[i].epoch)) {
                return log[i].change == EpochChangeKind.PLANNED;
            }
        }
        return false;
    }

    // ---- I2, I7, R1: clients are answered

    void acknowledged(SimMember m, Entry entry, boolean isProtected) {
        Epoch epoch = m.state.epoch();
        boolean first = !entry.acked();
        entry.ackedInGroup |= m.log != null && m.log.group == entry.group;
        if (isProtected) {
            entry.ackedProtected = true;
            world.counts.protectedAcks++;
            protectedEntries.add(entry);
        } else {
            entry.ackedUnprotected = true;
            world.counts.unprotectedAcks++;
        }
        if (first) {
            acks.add(new Ack(entry, epoch));
        }
        for (int i = activations.size() - 1; i >= 0; i--) {
            Activation later = activations.get(i);
            if (later.epoch().compareTo(epoch) <= 0) {
                continue;
            }
            if (isProtected && !later.holds(entry)) {
                if (world.counts.wipes > 0 && isLost(later.epoch())) {
                    // Should it become active after all, it is judged anew, with this entry.
                    owners.remove(activations.remove(i).epoch());
                    continue;
                }
                throw new SimViolation("I2: "
                        + m.id
                        + " calls "
                        + entry
                        + " PROTECTED in "
                        + epoch
                        + ", and it is not in the log of "
                        + later.epoch());
            }
            if (epoch.equals(later.planned()) && !later.holds(entry)) {
                throw new SimViolation("I7: "
                        + m.id
                        + " acknowledged "
                        + entry
                        + " in "
                        + epoch
                        + " after the planned move to "
                        + later.epoch());
            }
        }
    }

    /** Before the first UNPROTECTED acknowledgement the record itself says so. */
    void truthful(SimMember m, SimLog log) {
        for (int i = log.applied - 1; i >= 0; i--) {
            if (log.entries[i].kind == Kind.REPLICATION) {
                if (log.entries[i].replication != ReplicationState.ASYNC) {
                    break;
                }
                return;
            }
        }
        throw new SimViolation("R1: " + m.id + " acknowledges UNPROTECTED, and the record does not say ASYNC");
    }

    // ---- R2

    void catchUpBegins(SimMember m) {
        SimLog log = m.log;
        SiteAckTracker book = m.book;
        if (log == null || book == null || log.length == 0) {
            catchUps[m.index] = null;
            return;
        }
        UUID[] storages = new UUID[world.members.length];
        for (SimMember o : world.members) {
            storages[o.index] = book.incarnationOf(o.id);
        }
        catchUps[m.index] = new CatchUp(log.entries[log.length - 1], storages);
    }

    /**
     * SYNC: a quorum of the other site has had what stood when CATCHUP began, for stableMillis. A storage
     * that is not the one the leader knew then counts: what it had is not to be seen any more.
     */
    void inSync(SimMember m) {
        CatchUp begun = catchUps[m.index];
        if (begun == null) {
            return;
        }
        int there = 0;
        for (SimMember o : world.members) {
            if (m.config.peerMembers().contains(o.id)) {
                boolean replaced = !o.storage().equals(begun.storages()[o.index]);
                there += replaced || holds(o, begun.last()) ? 1 : 0;
            }
        }
        if (there < m.config.peerQuorum()) {
            throw new SimViolation("R2: "
                    + m.id
                    + " is in SYNC, and "
                    + there
                    + " members of the other site have "
                    + begun.last()
                    + ", which stood when CATCHUP began");
        }
        // Its clock may be a quarter fast.
        if (m.levelAt >= 0 && world.now - m.levelAt < m.config.stableMillis() * 0.7) {
            throw new SimViolation("stable: "
                    + m.id
                    + " is in SYNC "
                    + (world.now - m.levelAt)
                    + " ms after the other site drew level");
        }
    }

    // ---- I8

    /** What is shown as protected is on the disks of a quorum of the other site. */
    void shown(SimMember m, SimLog log, SiteAckTracker book, int shown) {
        Entry last = log.entries[shown - 1];
        int there = 0;
        for (SimMember o : world.members) {
            if (!m.config.peerMembers().contains(o.id)) {
                continue;
            }
            boolean undetected = !o.storage().equals(book.incarnationOf(o.id));
            there += undetected || holds(o, last) ? 1 : 0;
        }
        if (there < m.config.peerQuorum()) {
            throw new SimViolation("I8: "
                    + m.id
                    + " shows "
                    + shown
                    + " entries as PROTECTED, and "
                    + there
                    + " members of the other site have them");
        }
    }

    /** Whether a member has it on disk, in a log of any lineage. */
    private static boolean holds(SimMember o, Entry entry) {
        if (o.log != null && o.log.holds(entry, o.log.durable)) {
            return true;
        }
        for (SimLog log : o.closed) {
            if (log.holds(entry, log.durable)) {
                return true;
            }
        }
        return false;
    }

    // ---- I5

    /** A member drops the logs of lineages that it has left. */
    void dropClosed(SimMember m) {
        List<SimLog> dropped = new ArrayList<>(m.closed);
        m.closed.clear();
        for (SimLog log : dropped) {
            for (int i = 0; i < log.durable; i++) {
                Entry entry = log.entries[i];
                if (entry.acked() && !entry.reported && !onAnyDisk(entry)) {
                    throw new SimViolation(
                            "I5: " + m.id + " dropped " + entry + ", which is acknowledged and in no log or report");
                }
            }
        }
    }

    private boolean onAnyDisk(Entry entry) {
        for (SimMember o : world.members) {
            if (holds(o, entry)) {
                return true;
            }
        }
        return false;
    }

    /** After everything has come home. */
    void nothingVanished(SimMember leader) {
        SimLog log = leader.log;
        if (log == null) {
            return;
        }
        int stamp = world.stamp(java.util.Arrays.copyOf(log.entries, log.commit));
        for (Ack ack : acks) {
            Entry entry = ack.entry();
            if (world.stamps[entry.id] == stamp || entry.reported) {
                continue;
            }
            boolean burnt = !entry.ackedProtected && world.counts.wipes > 0 && !onAnyDisk(entry);
            if (!burnt) {
                throw new SimViolation("I5: "
                        + entry
                        + ", acknowledged in "
                        + ack.epoch()
                        + ", is neither in the newest log nor reported");
            }
        }
    }

    // ---- I6

    void answered(SimMember m, SimMember from, long sentAt) {
        answeredAt[m.index][from.index] = sentAt;
    }

    void booted(SimMember m) {
        java.util.Arrays.fill(answeredAt[m.index], Long.MAX_VALUE);
    }

    /** AWAIT_CONFIRM became ACTIVE: no higher epoch was active before it asked, or was answered. */
    void resumed(SimMember m) {
        world.counts.confirmations++;
        boolean byRaft = m.state.group().stretched();
        long oldest = Long.MAX_VALUE;
        for (long at : answeredAt[m.index]) {
            oldest = Math.min(oldest, at);
        }
        oldest = Math.max(m.bootedAt, oldest == Long.MAX_VALUE ? m.bootedAt : oldest);
        for (Activation other : activations) {
            boolean higher = other.epoch().compareTo(m.state.epoch()) > 0;
            // A forced lineage without the witness is one that Raft's majority cannot know (P3).
            boolean unknowable = byRaft && forced.contains(other.epoch());
            if (higher && !unknowable && knowableAt(other, m) < (byRaft ? world.now : oldest)) {
                throw new SimViolation("I6: "
                        + m.id
                        + " became ACTIVE again in "
                        + m.state.epoch()
                        + " although "
                        + other.epoch()
                        + " was active");
            }
        }
    }

    /**
     * A takeover (P3) is active before its site has promised it. A member that an operator has forced out of that
     * lineage asks for promises, and can know only once a quorum has made them.
     */
    private long knowableAt(Activation other, SimMember m) {
        boolean forcedOut = !m.state.group().stretched() && forced.contains(m.state.lineage());
        return forcedOut && !world.isLineage(other.epoch())
                ? Math.max(other.at(), sealedAt.getOrDefault(other.epoch(), Long.MAX_VALUE))
                : other.at();
    }

    // ---- I4, I6: who commands

    void commands(SimMember m) {
        if (m.state.epoch().compareTo(m.state.promise()) < 0) {
            throw new SimViolation(
                    "I6: " + m.id + " commands in " + m.state.epoch() + " with promise " + m.state.promise());
        }
        for (SimMember o : world.members) {
            if (o.site() != m.site() && world.serves(o)) {
                Epoch newest = SiteStateBuilder.max(o.state.epoch(), m.state.epoch());
                Epoch lineage = SiteStateBuilder.max(o.state.lineage(), m.state.lineage());
                Epoch other = newest.equals(o.state.epoch()) ? m.state.epoch() : o.state.epoch();
                if (!forced.contains(newest) && !forced.contains(lineage) && !livesAfterAll(newest, other)) {
                    throw new SimViolation("I4: "
                            + m.id
                            + " commands in "
                            + m.state.epoch()
                            + " and "
                            + o.id
                            + " in "
                            + o.state.epoch()
                            + ", and nobody forced it");
                }
            }
        }
    }

    /** The other site was given up by force in the midst of a move, and took the move back by itself. */
    private boolean livesAfterAll(Epoch newest, Epoch other) {
        if (!forced.contains(other)) {
            return false;
        }
        for (Activation a : activations) {
            if (a.epoch().equals(newest)) {
                for (Entry entry : a.log()) {
                    if (entry != null && other.equals(entry.epoch)) {
                        return false;
                    }
                }
            }
        }
        return true;
    }

    void handedOver(SimMember m, Epoch epoch) {
        for (SimMember o : world.members) {
            if (o.site() == m.site()
                    && o.admitted
                    && o.diskRole == SiteRole.ACTIVE
                    && o.diskPromise.compareTo(epoch) < 0) {
                throw new SimViolation("handover: "
                        + o.id
                        + " could be confirmed in "
                        + o.diskEpoch
                        + " after the EpochChange "
                        + epoch);
            }
        }
    }

    // ---- sites come and go

    /** While a member at DR may take over, no local one would go on after a start without asking there. */
    void drIsKnown() {
        for (SimMember dr : world.members) {
            for (SimMember m : world.members) {
                if (dr.site() == Site.DR
                        && dr.enrolled
                        && !dr.config.isOwnSiteLeaving()
                        && m.config.peerMembers().isEmpty()) {
                    throw new SimViolation("sites: " + dr.id + " may take over, and " + m.id + " knows no site dr");
                }
            }
        }
    }

    // ---- automatic failover (3.6)

    void automatic(SimMember m, SimLog log) {
        FailoverProfile profile = m.config.profile();
        if (profile.requires() == FailoverProfile.Requires.PROTECTED_BACKUPS
                && !SimShell.backupsProtected(log, log.applied)) {
            throw new SimViolation("policy: " + m.id + " takes over by itself, and backups are not protected");
        }
        SimMember witness = world.member(profile.witness());
        if (witness.agreedAt[m.index] < m.attemptSince) {
            throw new SimViolation("witness: " + m.id + " takes over by itself without the witness's word");
        }
        long heard = Long.MIN_VALUE;
        for (SimMember o : world.members) {
            if (m.config.peerMembers().contains(o.id)) {
                heard = Math.max(heard, world.heardAt[m.index][o.index]);
            }
        }
        if (world.now - Math.max(heard, m.bootedAt) < profile.downMillis() * 0.7) {
            throw new SimViolation("down: "
                    + m.id
                    + " takes over by itself, and heard of the other site "
                    + (world.now - heard)
                    + " ms ago");
        }
    }

    // ---- L2

    /** Why nobody is active before an operator says who shall be; empty when some site must be by itself. */
    String operatorIsNeeded() {
        for (SimMember m : world.members) {
            if (!isListedAtLocal(m) && (!m.enrolled || m.config.isOwnSiteLeaving())) {
                continue;
            }
            if (!m.enrolled && m.site() == Site.DR) {
                return m.id + " is listed, and has no keys yet";
            }
            boolean votes = m.log == null || !m.log.group.stretched || m.log.group.voter[m.index] == m.incarnation;
            if (!m.admitted || !votes) {
                return m.id + " has lost its storage, and takes no part yet";
            }
            if (commanded.contains(m.diskPromise) && !wasActivated(m.diskPromise)) {
                return "the forced failover to " + m.diskPromise + " was not finished";
            }
            if (isDisputed(m.diskPromise)) {
                return "the other site was forced in the midst of a move that was taken back to " + m.diskPromise;
            }
            if (commanded.contains(m.diskPromise) && isDeserted(m)) {
                return "the members of the forced epoch "
                        + m.diskPromise
                        + " have gone over to another that was forced";
            }
        }
        return "";
    }

    /** By the newest MBR there: a member that was away may have an older one. */
    private boolean isListedAtLocal(SimMember m) {
        SimMember newest = world.members[0];
        for (SimMember o : world.members) {
            if (o.site() == Site.LOCAL && o.config.revision() > newest.config.revision()) {
                newest = o;
            }
        }
        return SimSites.lists(newest, m);
    }

    /** A stretched lineage that so many have left, for a fork, that Raft cannot go on. */
    private boolean isDeserted(SimMember m) {
        if (m.log == null || !m.log.group.stretched) {
            return false;
        }
        int there = 0;
        for (SimMember o : world.members) {
            there += o.log != null && o.log.group == m.log.group ? 1 : 0;
        }
        return 2 * there <= world.members.length;
    }

    @Nullable
    Epoch newest() {
        Epoch newest = null;
        for (Activation a : activations) {
            newest = newest == null ? a.epoch() : SiteStateBuilder.max(newest, a.epoch());
        }
        return newest;
    }
}
