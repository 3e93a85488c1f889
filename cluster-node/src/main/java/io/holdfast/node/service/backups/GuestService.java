package io.holdfast.node.service.backups;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.GuestApi;
import io.holdfast.node.api.Saved;
import io.holdfast.node.service.routing.LeaderRouter;
import io.holdfast.node.state.ClusterStateStore;
import io.holdfast.node.state.FoundGuests;
import io.holdfast.node.state.StateQueries;
import java.util.List;
import java.util.Optional;

/** Lists the guests that backups have found, and records what operators decide about those that are gone. Thread-safe. */
public record GuestService(LeaderRouter router, ClusterStateStore store) implements GuestApi {
    @Override
    public List<Guest> guests(String client) {
        return view(require(client));
    }

    @Override
    public Saved<List<Guest>> acknowledgeGuests(GoneGuests request) {
        return router.save("the acknowledgement", () -> decide(request, GuestState.ACKNOWLEDGED));
    }

    @Override
    public Saved<List<Guest>> releaseGuests(GoneGuests request) {
        return router.save("the release", () -> decide(request, GuestState.RELEASED));
    }

    /** A guest that counts as present can be acknowledged, since only a machine that is lost may have had it. A backup that finds it undoes that. */
    private List<Guest> decide(GoneGuests request, GuestState next) {
        FoundGuests known = require(request.client());
        FoundGuests decided = known.with(request.guests(), next);
        for (String name : request.guests()) {
            GuestState state = known.stateOf(name)
                    .orElseThrow(() -> ApiException.usage(
                            "Client %s has no guest '%s'; nothing was changed"
                                    .formatted(known.client().name(), name),
                            "See: " + known.listCommand()));
            if (!decided.stateOf(name).equals(Optional.of(next))) {
                throw ApiException.usage(
                        "Client %s lists guest %s by name; nothing was changed"
                                .formatted(known.client().name(), name),
                        "Remove it from the client's sources first");
            }
            if (state == GuestState.PRESENT && next == GuestState.RELEASED) {
                throw ApiException.refused(
                        "Guest %s has not vanished; nothing was changed".formatted(name),
                        "If it is gone, back up its client first");
            }
        }
        store.submit(decided.toCommand());
        return view(decided);
    }

    private FoundGuests require(String name) {
        StateQueries queries = router.queries();
        StateQueries.Client client = queries.client(name);
        return FoundGuests.of(queries.state(), client)
                .orElseThrow(() -> ApiException.usage(
                        "Client %s has no source libvirt://*".formatted(client.name()),
                        "See its sources with: holdfast client show " + client.name()));
    }

    private static List<Guest> view(FoundGuests guests) {
        return guests.statesByName().keySet().stream()
                .flatMap(name -> guests.stateOf(name).map(state -> new Guest(name, state)).stream())
                .toList();
    }
}
