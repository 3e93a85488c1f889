package io.holdfast.modeswitch;

import io.holdfast.standard.FormatException;
import io.holdfast.standard.Site;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The configuration of a member's site state machine, set at startup and when a site is added or removed.
 *
 * <p>Numbered profiles (P), transitions (T) and rules (R) are defined in mode-switch/DESIGN.md.
 *
 * @param site its own site
 * @param self its member id, {@code node#incarnation}
 * @param ownMembers the admitted members of its own site, itself among them unless it is a storage node: 1 to 3. For the witness:
 *     those of the local site
 * @param peerMembers the members of the other site, 1 to 3; none while there is one site. For the witness: those of the DR site
 * @param degradeMillis silence of the peer after which SYNC is left, milliseconds
 * @param stableMillis how long CATCHUP must have been caught up before SYNC, milliseconds
 * @param attemptMillis how long a promotion may wait for promises, milliseconds
 * @param profile who decides that a site is lost
 * @param revision of the MBR that names these members
 * @param leaving the site that is being removed
 */
public record SiteStateMachineConfig(
        Site site,
        String self,
        Set<String> ownMembers,
        Set<String> peerMembers,
        long degradeMillis,
        long stableMillis,
        long attemptMillis,
        FailoverProfile profile,
        long revision,
        Optional<Site> leaving) {
    public static final long DEFAULT_DEGRADE_MILLIS = 10_000;
    public static final long DEFAULT_STABLE_MILLIS = 30_000;
    public static final long DEFAULT_ATTEMPT_MILLIS = 60_000;

    /** Copies the sets and checks the sizes. */
    public SiteStateMachineConfig {
        ownMembers = java.util.Collections.unmodifiableSet(new TreeSet<>(ownMembers));
        peerMembers = java.util.Collections.unmodifiableSet(new TreeSet<>(peerMembers));
        if (site == Site.WITNESS && !profile.witness().equals(self)) {
            throw new FormatException("witness", self, "the profile's, " + profile.witness());
        }
        if (site != Site.WITNESS && peerMembers.contains(self)) {
            throw new FormatException("member", self, "none of the other site's");
        }
        checkSize(ownMembers);
        if (!peerMembers.isEmpty() || site != Site.LOCAL || profile.hasWitness()) {
            checkSize(peerMembers);
        }
    }

    /** A configuration of a cluster whose sites have never changed. */
    public SiteStateMachineConfig(
            Site site,
            String self,
            Set<String> ownMembers,
            Set<String> peerMembers,
            long degradeMillis,
            long stableMillis,
            long attemptMillis,
            FailoverProfile profile) {
        this(
                site,
                self,
                ownMembers,
                peerMembers,
                degradeMillis,
                stableMillis,
                attemptMillis,
                profile,
                1,
                Optional.empty());
    }

    /** Whether this is a storage node, which is at a site without being one of its members. */
    boolean isStorageNode() {
        return site != Site.WITNESS && !ownMembers.contains(self);
    }

    /** Whether this member's own site is being removed, or has been. */
    public boolean isOwnSiteLeaving() {
        return leaving.equals(Optional.of(site));
    }

    /** A configuration of profile P2. */
    public SiteStateMachineConfig(
            Site site,
            String self,
            Set<String> ownMembers,
            Set<String> peerMembers,
            long degradeMillis,
            long stableMillis,
            long attemptMillis) {
        this(
                site,
                self,
                ownMembers,
                peerMembers,
                degradeMillis,
                stableMillis,
                attemptMillis,
                FailoverProfile.twoSites());
    }

    /** Returns a configuration of profile P2 with the default timeouts. */
    public static SiteStateMachineConfig of(Site site, String self, Set<String> ownMembers, Set<String> peerMembers) {
        return new SiteStateMachineConfig(
                site,
                self,
                ownMembers,
                peerMembers,
                DEFAULT_DEGRADE_MILLIS,
                DEFAULT_STABLE_MILLIS,
                DEFAULT_ATTEMPT_MILLIS);
    }

    public SiteStateMachineConfig withProfile(FailoverProfile other) {
        return new SiteStateMachineConfig(
                site,
                self,
                ownMembers,
                peerMembers,
                degradeMillis,
                stableMillis,
                attemptMillis,
                other,
                revision,
                leaving);
    }

    private static void checkSize(Set<String> members) {
        if (members.isEmpty() || members.size() > 3) {
            throw new FormatException("members of a site", members.toString(), "1 to 3");
        }
    }

    /** The members of a backup site. */
    public Set<String> membersOf(Site target) {
        return (target == Site.DR) == (site == Site.DR) ? ownMembers : peerMembers;
    }

    /** Returns how many of this site's members must promise for a promotion: 1 of 1, 2 of 2, 2 of 3. */
    public int ownQuorum() {
        return ownMembers.size() / 2 + 1;
    }

    /** Returns how many of the other site's members must confirm a role: 1 of 1, 2 of 2, 2 of 3. */
    public int peerQuorum() {
        return peerMembers.size() / 2 + 1;
    }
}
