package io.holdfast.standard;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Assigns chunks to the members of a pool. A chunk's id selects one of {@value #PARTITIONS} partitions, each with an owner. If the
 * owner is absent, a deterministically chosen fallback member takes its place.
 *
 * @param version 1 for a pool's first map, one more with each new one
 * @param members 1 to {@value #MAX_MEMBERS}, each once
 * @param owners for each partition, the index of its owner in {@code members}
 */
public record PoolMap(long version, List<Member> members, List<Integer> owners) {
    public static final int PARTITIONS = 1024;
    public static final int MAX_MEMBERS = 16;

    /** Rendezvous hashing: each partition goes to the node with the highest score, so data moves only to a new node. */
    public static final Placer RENDEZVOUS = nodes -> IntStream.range(0, PARTITIONS)
            .mapToObj(partition -> highestScoringNode(nodes, Set.of(), partition))
            .toList();

    /** Assigns partitions to nodes. */
    public interface Placer {
        /** Returns, for each partition, the index of its owner in {@code nodes}. */
        List<Integer> owners(List<String> nodes);
    }

    /**
     * A storage of a pool.
     *
     * @param node the id in its certificate
     * @param endpoint where it is dialled, with a port
     */
    public record Member(String node, Endpoint endpoint) {
        public Member {
            if (!node.matches("[a-z0-9][a-z0-9-]{0,39}") || endpoint.port().isEmpty()) {
                throw new FormatException("member of a pool", node + "@" + endpoint, "NODE@HOST:PORT");
            }
        }

        static List<Member> parse(String text) {
            List<Member> members = new ArrayList<>();
            for (String one : text.isEmpty() ? new String[0] : text.split(",", -1)) {
                int at = one.indexOf('@');
                if (at < 0) {
                    throw new FormatException("member of a pool", one, "NODE@HOST:PORT");
                }
                members.add(new Member(one.substring(0, at), Endpoint.parse(one.substring(at + 1))));
            }
            return members;
        }

        static String print(List<Member> members) {
            return members.stream()
                    .map(member -> member.node + "@" + member.endpoint)
                    .collect(Collectors.joining(","));
        }
    }

    public PoolMap {
        members = List.copyOf(members);
        owners = List.copyOf(owners);
        int count = members.size();
        if (version < 1
                || count < 1
                || count > MAX_MEMBERS
                || members.stream().map(Member::node).distinct().count() != count) {
            throw new FormatException(
                    "pool map",
                    version + " " + Member.print(members),
                    "a version from 1 on, and 1 to " + MAX_MEMBERS + " members, each once");
        }
        if (owners.size() != PARTITIONS || owners.stream().anyMatch(o -> o < 0 || o >= count)) {
            throw new FormatException(
                    "pool map", owners.size() + " owners", "a member for each of " + PARTITIONS + " partitions");
        }
    }

    public static PoolMap of(long version, List<Member> members, Placer placer) {
        return new PoolMap(
                version,
                members,
                placer.owners(members.stream().map(Member::node).toList()));
    }

    /** The partition of an id that begins with these eight bytes. */
    public static int partition(long prefix) {
        return (int) (prefix >>> Long.SIZE - Integer.numberOfTrailingZeros(PARTITIONS));
    }

    /** The ids of the members, in their order. */
    public List<String> nodes() {
        return members.stream().map(Member::node).toList();
    }

    /**
     * Returns the member that stores chunks with this id prefix.
     *
     * @param absent the nodes that are unavailable; must not be all members
     */
    public Member owner(long prefix, Set<String> absent) {
        int partition = partition(prefix);
        Member owner = members.get(owners.get(partition));
        return absent.contains(owner.node()) ? members.get(highestScoringNode(nodes(), absent, partition)) : owner;
    }

    /** Whether the node owns chunks with this id prefix when all members are present. */
    public boolean isOwner(String node, long prefix) {
        return owner(prefix, Set.of()).node().equals(node);
    }

    /** How many partitions a node owns. */
    public int share(String node) {
        int index = nodes().indexOf(node);
        return (int) owners.stream().filter(owner -> owner == index).count();
    }

    private static int highestScoringNode(List<String> nodes, Set<String> absent, int partition) {
        int best = -1;
        long bestScore = 0;
        for (int i = 0; i < nodes.size(); i++) {
            long score = rendezvousScore(nodes.get(i), partition);
            if (!absent.contains(nodes.get(i)) && (best < 0 || score > bestScore)) {
                best = i;
                bestScore = score;
            }
        }
        if (best < 0) {
            throw new FormatException("absent members", absent.toString(), "not all of them");
        }
        return best;
    }

    /** Hashes the partition and node name with the SplitMix64 finalizer. Must be identical in every release. */
    private static long rendezvousScore(String node, int partition) {
        long z = partition;
        for (int i = 0; i < node.length(); i++) {
            z += 0x9e3779b97f4a7c15L * node.charAt(i);
            z = (z ^ z >>> 30) * 0xbf58476d1ce4e5b9L;
            z = (z ^ z >>> 27) * 0x94d049bb133111ebL;
            z ^= z >>> 31;
        }
        return z;
    }

    /** {@code VERSION NODE@HOST:PORT,... OWNERS}, with one hexadecimal digit for each partition. */
    public String print() {
        StringBuilder text = new StringBuilder(version + " " + Member.print(members) + " ");
        owners.forEach(owner -> text.append(Character.forDigit(owner, MAX_MEMBERS)));
        return text.toString();
    }

    public static PoolMap parse(String text) {
        String[] words = text.length() > 8 * PARTITIONS ? new String[0] : text.split(" ", -1);
        if (words.length != 3
                || !words[0].matches("[0-9]{1,18}")
                || !words[2].chars().allMatch(HexFormat::isHexDigit)) {
            throw new FormatException(
                    "pool map", text.substring(0, Math.min(text.length(), 100)), "VERSION NODE@HOST:PORT,... OWNERS");
        }
        return new PoolMap(
                Long.parseLong(words[0]),
                Member.parse(words[1]),
                words[2].chars().map(HexFormat::fromHexDigit).boxed().toList());
    }

    @Override
    public String toString() {
        return "map " + version + " of " + String.join(", ", nodes());
    }
}
