package io.holdfast.modeswitch;

import io.holdfast.modeswitch.SimLog.Entry;
import io.holdfast.modeswitch.SimLog.Kind;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Sites come and go in the midst of everything else ({@link TopologyChangeSteps}). A site that was removed goes on running,
 * and operators go on forcing it. Does nothing in the profiles whose sites stay.
 */
final class SimSites {
    /**
     * What the MBR says.
     *
     * @param places 1: local; 2: and DR; 3: and the witness
     * @param leaving whether the last of these is being removed
     */
    record Listed(long revision, int places, boolean leaving) {
        boolean has(SimMember m) {
            return m.site().code() <= places;
        }

        Site last() {
            return Site.ofCode(places);
        }
    }

    private final Simulation world;
    private final FailoverProfile witnessed;
    private final Listed first;

    SimSites(Simulation world, FailoverProfile witnessed) {
        this.world = world;
        this.witnessed = witnessed;
        int places = world.profile.changes() ? 1 + world.random(3) : world.profile.witness ? 3 : 2;
        first = new Listed(1, places, false);
        for (SimMember m : world.members) {
            m.enrolled = first.has(m);
            if (m.enrolled) {
                m.config = config(m, first);
            }
        }
    }

    /** Whether a member takes another one for a member. */
    static boolean lists(SimMember m, SimMember other) {
        return other.site() == Site.WITNESS
                ? m.config.profile().hasWitness()
                : !m.config.membersOf(other.site()).isEmpty();
    }

    private SiteStateMachineConfig config(SimMember m, Listed sites) {
        SiteStateMachineConfig c = m.config;
        Set<String> peers = new TreeSet<>();
        for (SimMember o : world.members) {
            if (sites.has(o) && o.site() == (m.site() == Site.DR ? Site.LOCAL : Site.DR)) {
                peers.add(o.id);
            }
        }
        return new SiteStateMachineConfig(
                c.site(),
                c.self(),
                c.ownMembers(),
                peers,
                c.degradeMillis(),
                c.stableMillis(),
                c.attemptMillis(),
                sites.places() == 3
                        ? witnessed
                        : FailoverProfile.twoSites().withAutoFailover(witnessed.autoFailover(), witnessed.requires()),
                sites.revision(),
                Optional.of(sites.last()).filter(_ -> sites.leaving()));
    }

    private Listed listed(SimLog log, int upTo) {
        boolean sameEpoch = true;
        for (int i = upTo - 1; i >= 0; i--) {
            Listed sites = log.entries[i].sites;
            if (sites != null) {
                return new Listed(sites.revision(), sites.places(), sites.leaving() && sameEpoch);
            }
            sameEpoch &= log.entries[i].kind != Kind.EPOCH;
        }
        return first;
    }

    /** Whether no revision is on its way to a leader's machine: only then it adopts. */
    boolean hasNewest(SimMember m, SimLog log) {
        return !world.profile.changes() || listed(log, log.length).revision() == m.config.revision();
    }

    /** What a member has applied reaches its MBR file, and then its machine. */
    void applied(SimMember m, SimLog log) {
        if (!world.profile.changes() || log.applied < log.group.seedLength) {
            return;
        }
        Epoch epoch = log.epochAt(log.applied);
        Listed sites = listed(log, log.applied);
        if (epoch == null || !sites.has(m)) {
            return;
        }
        int order = epoch.compareTo(m.configEpoch);
        boolean older = order < 0 || (order == 0 && sites.revision() < m.config.revision());
        boolean isNewer = sites.revision() > m.config.revision();
        boolean yields = world.rules.isEnabled(ProtocolRule.LOST_MBR_YIELDS)
                && TopologyChangeSteps.isMbrFileSuperseded(m.configEpoch, epoch, isNewer, m.diskPromise);
        if (older && world.rules.isEnabled(ProtocolRule.SITES_NEVER_GO_BACK) && !yields) {
            return;
        }
        m.configEpoch = epoch;
        SiteStateMachineConfig next = config(m, sites);
        if (!next.equals(m.config)) {
            world.trace(m, "has %s", sites);
            if (!next.peerMembers().equals(m.config.peerMembers())) {
                m.book = null;
            }
            m.config = next;
            world.checks.drIsKnown();
            if (m.running()) {
                world.step(m, new SiteEvent.SitesChanged(next));
            }
        }
    }

    /** The next step, where this member leads the active site. */
    void tick(SimMember m) {
        SimLog log = m.log;
        if (!world.profile.changes()
                || log == null
                || !m.leads
                || !m.ready
                || !world.serves(m)
                || m.state.role() != SiteRole.ACTIVE
                || log.draining()) {
            return;
        }
        Listed now = listed(log, log.applied);
        if (!now.equals(listed(log, log.length)) || !m.state.epoch().equals(log.epochAt(log.length))) {
            return;
        }

        if (now.leaving()) {
            if (isKnown(m, now, true) || !world.rules.isEnabled(ProtocolRule.KNOWN_BEFORE_REMOVAL)) {
                remove(m, log, now);
            }
        } else if (Arrays.stream(world.members).anyMatch(o -> now.has(o) && !o.enrolled)) {
            if (isKnown(m, now, now.last() == Site.WITNESS) || !world.rules.isEnabled(ProtocolRule.KNOWN_BEFORE_JOIN)) {
                enrol(m, now);
                world.checks.drIsKnown();
            }
        } else if (!world.calm && world.random(10) == 0 && isKnown(m, now, true)) {
            if (now.places() == 1 || (now.places() == 2 && world.random(2) == 0)) {
                Listed more = new Listed(now.revision() + 1, now.places() + 1, false);
                if (now.places() == 1 || m.state.replication() == ReplicationState.SYNC) {
                    revoke(more.last());
                    write(m, log, more);
                }
            } else if (now.last() != m.site()) {
                write(m, log, new Listed(now.revision() + 1, now.places(), true));
            }
        }
    }

    private boolean isKnown(SimMember m, Listed now, boolean otherSiteToo) {
        Map<String, TopologyChangeSteps.MemberReport> heard = new HashMap<>();
        for (SimMember o : world.members) {
            if (o.running() && o.pausedUntil <= world.now && world.net.bothWays(m, o)) {
                heard.put(
                        o.id,
                        new TopologyChangeSteps.MemberReport(o.state.config().revision(), o.diskPromise));
            }
        }
        return TopologyChangeSteps.laggingMembers(m.state, now.revision(), heard, otherSiteToo)
                .isEmpty();
    }

    private void write(SimMember m, SimLog log, Listed next) {
        Entry entry = world.entry(Kind.SITES, log.group, m.leadTerm);
        entry.sites = next;
        world.trace(m, "writes %s", next);
        world.raft.append(m, entry);
    }

    private void remove(SimMember m, SimLog log, Listed now) {
        if (world.raft.shrink(m) && m.leads && m.log == log) {
            world.counts.sitesRemoved++;
            write(m, log, new Listed(now.revision() + 1, now.places() - 1, false));
        }
    }

    /** At the latest before others take their names, the nodes of a site that was removed are shut out. */
    private void revoke(Site site) {
        for (SimMember o : world.members) {
            if (o.site() == site && o.enrolled) {
                world.crash(o);
                o.enrolled = false;
            }
        }
    }

    private void enrol(SimMember leader, Listed now) {

        world.counts.sitesAdded++;
        world.burnt[now.last().code()] = true;
        for (SimMember o : world.members) {
            if (o.site() == now.last()) {
                world.wipe(o);
                o.enrolled = true;
                o.config = config(o, now);
                o.configEpoch = leader.state.epoch();
                if (o.site() == Site.WITNESS) { // nobody reads its log, so it needs no admission
                    o.downUntil = 0;
                    world.boot(o);
                    o.log = new SimLog(world.group(leader.state.lineage()));
                    world.shell.admitted(o, leader.state.epoch(), leader.state.lineage());
                }
            }
        }
    }
}
