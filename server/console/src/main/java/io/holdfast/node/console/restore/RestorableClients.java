package io.holdfast.node.console.restore;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Rights;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The clients that a person may restore.
 *
 * @param atDr whether DR is the active site
 * @param active the clients that are backed up now
 */
public record RestorableClients(List<ResourceView> all, boolean atDr, Set<UUID> active) {
    /** Limits only the suggestions; any other client's name can be typed. */
    private static final int MAX_SUGGESTIONS = 200;

    /** @throws ApiException if the user may not restore any client */
    static RestorableClients of(ConsoleRequest request) {
        Rights rights = request.rights();
        if (!rights.maySomewhere(Permission.RESTORE)) {
            throw ApiException.forbidden(
                    "Your role does not let you " + Permission.RESTORE.deed() + ".",
                    "Ask an administrator for the role restore operator.");
        }
        List<ResourceView> all = request.cached(
                "clients to restore",
                Duration.ofSeconds(5),
                api -> api.resources(Resource.Type.CLIENT.word()).stream()
                        .filter(client -> rights.may(Permission.RESTORE, client.toResource()))
                        .sorted(Comparator.comparing(ResourceView::name))
                        .toList());
        StatusView status = request.status();
        return new RestorableClients(
                all,
                status.activeSite().equals(Site.DR.word()),
                status.clients().stream()
                        .filter(client -> client.state().equals("ACTIVE"))
                        .map(StatusView.ClientState::id)
                        .collect(Collectors.toSet()));
    }

    public List<String> names(int limit) {
        return all.stream().map(ResourceView::name).limit(limit).toList();
    }

    public List<String> suggestedNames() {
        return names(MAX_SUGGESTIONS);
    }

    /** Returns the names of other clients that could receive this backup now. */
    public List<String> suggestedTargets(PieceView piece) {
        return all.stream()
                .filter(client -> hasAgent(client) && !client.id().equals(piece.client()))
                .map(ResourceView::name)
                .limit(MAX_SUGGESTIONS)
                .toList();
    }

    /** Whether the backup's own client has an agent at the active site. */
    public boolean canRestoreToOrigin(PieceView piece) {
        return all.stream().anyMatch(client -> client.id().equals(piece.client()) && hasAgent(client));
    }

    private boolean hasAgent(ResourceView client) {
        return !atDr
                || active.contains(client.id())
                || client.info().containsKey("drAddress")
                || ClientResource.of(client.toResource()).isAtNeitherSite();
    }
}
