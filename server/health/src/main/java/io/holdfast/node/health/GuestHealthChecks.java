package io.holdfast.node.health;

import io.holdfast.node.api.StatusView;
import io.holdfast.node.state.FoundGuests;
import io.holdfast.node.state.StateQueries;
import java.util.List;
import java.util.Optional;

/** Reports the guests that have vanished, until an operator acknowledges them. Pure. */
public final class GuestHealthChecks {
    private GuestHealthChecks() {}

    public static List<HealthChecks.Fact> facts(StateQueries queries) {
        return queries.clients().stream()
                .filter(client -> !client.view().retired())
                .flatMap(client -> FoundGuests.of(queries.state(), client).flatMap(GuestHealthChecks::check).stream())
                .<HealthChecks.Fact>map(HealthChecks.Fact.Stated::new)
                .toList();
    }

    private static Optional<StatusView.Need> check(FoundGuests guests) {
        return guests.vanishedMessage()
                .map(message -> new StatusView.Need(
                        "vanished", "client " + guests.client().name(), message, guests.listCommand()));
    }
}
