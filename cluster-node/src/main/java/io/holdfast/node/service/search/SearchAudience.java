package io.holdfast.node.service.search;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.FindApi.Search;
import io.holdfast.node.state.ClientOwnership;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The clients whose agents get to see a search's pattern. Unless the search says otherwise, those are of one owner; operators and
 * console users count as one. Pure.
 *
 * @param withheld the clients that the search is for, but that belong to other owners
 */
record SearchAudience(List<Client> asked, List<Client> withheld) {

    /** @param clients those that the caller may search */
    static SearchAudience of(ClusterState state, List<Client> clients, Search search) {
        String owner = search.owner();
        if (owner != null) {
            List<Client> own = clients.stream()
                    .filter(client -> client.view().owner().equals(owner))
                    .toList();
            if (own.isEmpty()) {
                throw ApiException.notFound(
                        "No client that you may search belongs to " + owner + ".", "See: holdfast client list");
            }
            return new SearchAudience(own, List.of());
        }
        if (search.allOwners()
                || clients.stream()
                                .map(client -> client.view().owner())
                                .distinct()
                                .count()
                        == 1) {
            return new SearchAudience(clients, List.of());
        }
        Map<Boolean, List<Client>> ofStaff = clients.stream()
                .collect(Collectors.partitioningBy(
                        client -> ClientOwnership.isStaff(state, client.view().owner())));
        return new SearchAudience(ofStaff.getOrDefault(true, List.of()), ofStaff.getOrDefault(false, List.of()));
    }
}
