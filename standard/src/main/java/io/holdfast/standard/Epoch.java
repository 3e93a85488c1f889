package io.holdfast.standard;

/**
 * The fencing token of a cluster: a counter of changes of the active site, and the owning site. Ordered by {@code n}, then by site,
 * so two sites never own the same epoch.
 *
 * @param n how many times the active site has changed, from 0 (none yet) to 2^55-1
 * @param site the site that owns this epoch
 */
public record Epoch(long n, Site site) implements Comparable<Epoch> {
    /** The largest epoch counter: the counter and the 8-bit site are packed into one non-negative long. */
    public static final long MAX_N = (1L << 55) - 1;

    /** The largest plausible increase over a known epoch. A change of the active site adds one or two. */
    public static final long MAX_LEAP = 1_000;

    /** The largest counter that a process accepts when it knows no epoch yet. */
    private static final long MAX_INITIAL_COUNTER = 1_000_000;

    public Epoch {
        if (n < 0 || n > MAX_N) {
            throw new FormatException("epoch", Long.toString(n), "0 to " + MAX_N);
        }
    }

    /** Returns the wire form {@code n << 8 | site}, which sorts in the same order as epochs. */
    public long encoded() {
        return n << 8 | site.code();
    }

    /** Reads {@link #encoded()}. @throws FormatException when the site or the sign is impossible */
    public static Epoch decode(long encoded) {
        return new Epoch(encoded >> 8, Site.ofCode((int) (encoded & 0xff)));
    }

    /** Reads {@link #toString()}, for example {@code 3.dr}. */
    public static Epoch parse(String text) {
        int dot = text.indexOf('.');
        if (dot < 1 || !text.chars().limit(dot).allMatch(c -> c >= '0' && c <= '9') || dot > 17) {
            throw new FormatException("epoch", text, "NUMBER.SITE, for example 3.dr");
        }
        return new Epoch(Long.parseLong(text.substring(0, dot)), Site.ofWord(text.substring(dot + 1)));
    }

    /** Returns the epoch with the next counter value, owned by {@code owner}. */
    public Epoch successor(Site owner) {
        return new Epoch(n + 1, owner);
    }

    /** Whether this is a plausible current epoch, given {@code known}. One that is far ahead, or leaves no successor, is forged. */
    public boolean mayFollow(Epoch known) {
        long max = known.n == 0 ? MAX_INITIAL_COUNTER : known.n + MAX_LEAP;
        return n <= Math.min(max, MAX_N - MAX_LEAP);
    }

    @Override
    public int compareTo(Epoch other) {
        return Long.compare(encoded(), other.encoded());
    }

    /** Formats the epoch as in {@code 3.dr}. */
    @Override
    public String toString() {
        return n + "." + site.word();
    }
}
