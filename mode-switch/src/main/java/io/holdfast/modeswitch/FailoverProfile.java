package io.holdfast.modeswitch;

import io.holdfast.standard.FormatException;

/**
 * The failover profile: who decides that a site is lost, and how long that takes.
 *
 * <p>Numbered profiles (P), transitions (T) and rules (R) are defined in mode-switch/DESIGN.md.
 *
 * @param witness the witness's member id; empty in P2
 * @param downMillis the silence after which the other site counts as lost (t_down)
 * @param leaseMillis how long a leader may issue commands after a majority last answered it; 0 in P2
 * @param driftMillis the allowance for clock drift during a lease, plus a command's transit time
 * @param autoFailover whether the passive site may take over without an operator
 * @param requires the precondition for an automatic failover
 */
public record FailoverProfile(
        Kind kind,
        String witness,
        long downMillis,
        long leaseMillis,
        long driftMillis,
        boolean autoFailover,
        Requires requires) {
    /** The default silence after which the other site counts as lost. */
    public static final long DEFAULT_DOWN_MILLIS = 15_000;

    /** With the default drift, a takeover waits 10 s. */
    public static final long DEFAULT_LEASE_MILLIS = 8_000;

    public static final long DEFAULT_DRIFT_MILLIS = 2_000;

    /** Two sites, or two sites and a witness. */
    public enum Kind {
        /** Two sites; the active one has the majority; the operator decides. */
        P2,
        /** Two sites and a witness; nobody has the majority alone. */
        P3
    }

    /** The data that the passive site must have before an automatic failover ({@code auto-failover-requires}). */
    public enum Requires {
        /** Only the cluster state, which Raft guarantees. */
        METADATA("metadata"),
        /** In SYNC, and every completed backup is DR_PROTECTED. */
        PROTECTED_BACKUPS("protected-backups");

        private final String word;

        Requires(String word) {
            this.word = word;
        }

        /** Returns the name used in the configuration. */
        public String word() {
            return word;
        }

        /**
         * Parses a {@link #word}.
         *
         * @throws FormatException if it is unknown
         */
        public static Requires ofWord(String word) {
            for (Requires requires : values()) {
                if (requires.word.equals(word)) {
                    return requires;
                }
            }
            throw new FormatException("auto-failover-requires", word, "metadata or protected-backups");
        }
    }

    public FailoverProfile {
        if ((kind == Kind.P3) == witness.isEmpty()) {
            throw new FormatException("witness", witness, "a member id in P3, nothing in P2");
        }
        if (kind == Kind.P3 && (downMillis <= 0 || leaseMillis <= 0 || driftMillis < 0)) {
            throw new FormatException(
                    "times",
                    downMillis + ", " + leaseMillis + ", " + driftMillis,
                    "t_down and lease above 0 ms, drift not below 0 ms");
        }
    }

    /** Returns the profile for two sites without a witness. */
    public static FailoverProfile twoSites() {
        return new FailoverProfile(Kind.P2, "", 0, 0, 0, false, Requires.METADATA);
    }

    /** Returns the profile for two sites and a witness, with default timeouts and automatic failover. */
    public static FailoverProfile withWitness(String witness) {
        return new FailoverProfile(
                Kind.P3,
                witness,
                DEFAULT_DOWN_MILLIS,
                DEFAULT_LEASE_MILLIS,
                DEFAULT_DRIFT_MILLIS,
                true,
                Requires.METADATA);
    }

    public FailoverProfile withAutoFailover(boolean on, Requires condition) {
        return new FailoverProfile(kind, witness, downMillis, leaseMillis, driftMillis, on, condition);
    }

    public boolean hasWitness() {
        return kind == Kind.P3;
    }

    /** How long a new leader waits before it takes the epoch, so that the old one's lease is over. */
    public long takeoverMillis() {
        return leaseMillis + driftMillis;
    }
}
