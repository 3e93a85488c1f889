package io.holdfast.node.init;

import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.agent.proto.v1.DomainMove;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Resource;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The optional fields of a client resource that record its moves between dedup domains. */
public final class DedupDomainMoveFields {
    /** Holds the newest move order in base64, which nodes deliver to the client's agents. */
    public static final String MOVE_KEY = "domainMove";

    /** The UUIDs of the domains that the client has left. Their keys open its older backups and its recorded secrets. */
    public static final String FORMER_DOMAINS_KEY = "formerDomains";

    /** Set when a move is written, and removed once it has replicated to DR. */
    private static final String PENDING_KEY = "domainMovePending";

    private DedupDomainMoveFields() {}

    /** Whether the newest move is marked to wait for DR. */
    public static boolean isPending(Resource client) {
        return client.optional().containsKey(PENDING_KEY);
    }

    public static Resource withPending(Resource client, boolean pending) {
        if (pending) {
            return client.withOptional(PENDING_KEY, "true");
        }
        Map<String, String> fields = new TreeMap<>(client.optional());
        fields.remove(PENDING_KEY);
        return client.withOptional(fields);
    }

    /** The newest move, if the client was ever moved. @throws FormatException when the field is malformed */
    public static Optional<DomainMove> latestMove(Resource client) {
        String text = client.optional().get(MOVE_KEY);
        if (text == null) {
            return Optional.empty();
        }
        try {
            return Optional.of(DomainMove.parseFrom(Base64.getDecoder().decode(text)));
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            throw new FormatException(MOVE_KEY + " of client " + client.name(), "(hidden)", "what client set wrote");
        }
    }

    /** The domains that the client has left, as the texts of their UUIDs. */
    public static List<String> formerDomains(Resource client) {
        return Stream.of(client.optional().getOrDefault(FORMER_DOMAINS_KEY, "").split(" "))
                .filter(id -> !id.isEmpty())
                .toList();
    }

    public static boolean hasLeft(Resource client, UUID domain) {
        return formerDomains(client).contains(domain.toString());
    }

    /** Returns the client with the move recorded and {@code from} added to its former domains. */
    public static Resource withMoveFrom(Resource client, UUID from, DomainMove move) {
        return withMove(withFormerDomains(client, List.of(from)), move);
    }

    public static Resource withFormerDomains(Resource client, List<UUID> domains) {
        String former = Stream.concat(
                        formerDomains(client).stream(), domains.stream().map(UUID::toString))
                .distinct()
                .collect(Collectors.joining(" "));
        return client.withOptional(FORMER_DOMAINS_KEY, former);
    }

    static Resource withMove(Resource client, DomainMove move) {
        return client.withOptional(MOVE_KEY, Base64.getEncoder().encodeToString(move.toByteArray()));
    }
}
