package io.holdfast.chaos.lifecycle;

import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The state that the documentation promises after some steps. It never asks the product. */
final class Model {
    enum Phase {
        /** Both sites run, and local is active. */
        NORMAL,
        /** Local is active, and DR learns nothing. */
        SPLIT,
        /** DR is active, and local is lost. */
        FAILED_OVER,
        /** Both sites run, and DR is active. */
        RETURNED,
        /** DR is active, and local learns nothing. */
        CUT_OFF,
        /** Local is active by force, knowing nothing of what DR did alone, and DR is lost. */
        RETAKEN
    }

    /** Something that the cluster has recorded, such as a backup, hold or mark. */
    record Fact(int number) {}

    private final Map<Client, ClientModel> clients = new EnumMap<>(Client.class);

    /** The facts that a site has recorded while the other one learnt nothing. */
    private final Set<Fact> unshared = new HashSet<>();

    private Phase phase = Phase.NORMAL;
    private int counter;

    @Nullable
    Fact lock;

    boolean nodeMoved;

    Model() {
        for (Client client : Client.values()) {
            clients.put(client, new ClientModel(this, client));
        }
    }

    ClientModel client(Client client) {
        return clients.get(client);
    }

    /** The clients that the active site knows. */
    List<ClientModel> clients() {
        return clients.values().stream().filter(ClientModel::exists).toList();
    }

    boolean is(Phase expected) {
        return phase == expected;
    }

    boolean inSync() {
        return is(Phase.NORMAL) || is(Phase.RETURNED);
    }

    boolean isSplit() {
        return is(Phase.SPLIT) || is(Phase.CUT_OFF);
    }

    private boolean hasLostSite() {
        return is(Phase.FAILED_OVER) || is(Phase.RETAKEN);
    }

    Site active() {
        return is(Phase.NORMAL) || is(Phase.SPLIT) || is(Phase.RETAKEN) ? Site.LOCAL : Site.DR;
    }

    /** Sites that meet again keep the union of their facts. */
    void enter(Phase next) {
        if (hasLostSite()) {
            clients.values().forEach(ClientModel::takeBackLostSite);
        }
        phase = next;
        if (hasLostSite()) {
            clients.values().forEach(ClientModel::loseSite);
        } else if (inSync()) {
            unshared.clear();
        }
    }

    /** Facts, writes and editions share these numbers, which so give their order in time. */
    int nextNumber() {
        return ++counter;
    }

    Fact newFact() {
        Fact fact = new Fact(nextNumber());
        if (isSplit()) {
            unshared.add(fact);
        }
        return fact;
    }

    /** Whether the active site must know the fact. */
    boolean knows(@Nullable Fact fact) {
        return fact != null && !(hasLostSite() && unshared.contains(fact));
    }
}
