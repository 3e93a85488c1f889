package io.holdfast.node.service.backups;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.LifetimeApi.Confirmation;
import io.holdfast.node.api.Moment;
import io.holdfast.node.jobs.LateBackup;
import io.holdfast.node.state.ClusterStateStore;
import io.holdfast.node.state.FoundGuests;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Site;
import java.time.InstantSource;
import java.util.List;

/** Records an operator's confirmation that a machine is in service. Runs on the leader. Thread-safe. */
public record ConfirmationService(ClusterStateStore store, InstantSource clock) {
    Confirmation confirm(Confirmation request) {
        ClusterState state = store.state();
        StateQueries.Client client = StateQueries.of(state).client(request.client());
        List<String> named = request.sources();
        List<String> all = FoundGuests.expand(state, client, client.view().allSources());
        List<String> sources = named == null || named.isEmpty()
                ? all
                : named.stream()
                        .map(name -> source(client.name(), all, name))
                        .distinct()
                        .toList();
        Site machine =
                MachinesInService.addressedMachine(client.view(), state.epoch().site());
        long now = Moment.at(clock.instant()).micros();
        Boolean always = request.always();
        List<String> confirmed = Boolean.FALSE.equals(always) ? List.of() : sources;
        MachinesInService before = MachinesInService.of(state, client.id());
        MachinesInService next = before.withMachineInService(
                confirmed,
                machine,
                now,
                source -> LateBackup.newestAvailableMicros(state, client.id(), machine.peer(), source, now));
        store.submit((always == null ? next : next.withReplicated(sources, always)).toCommand());
        return new Confirmation(
                client.name(), before.unconfirmedSources(confirmed, machine, now), always, request.reason());
    }

    private static String source(String client, List<String> sources, String name) {
        return sources.stream()
                .filter(source -> source.equals(name) || (source + "/").equals(name))
                .findFirst()
                .orElseThrow(() -> ApiException.usage(
                        "Client %s has no source '%s'; nothing was confirmed".formatted(client, name),
                        "Name one of: " + String.join(", ", sources)));
    }
}
