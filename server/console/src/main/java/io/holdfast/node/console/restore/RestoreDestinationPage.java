package io.holdfast.node.console.restore;

import io.holdfast.node.api.ApiException;
import io.holdfast.standard.Overwrite;
import io.holdfast.web.model.RestorePlan;
import io.holdfast.web.model.RestoreSelection;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The third restore step: the destination form. Pure.
 *
 * @param placement {@code beside}, {@code replace}, {@code missing} or {@code other}
 * @param target the target folder, for {@code beside} and {@code other}
 * @param client the target client, for {@code other}
 */
public record RestoreDestinationPage(
        RestorableClients clients,
        RestoreSelection selection,
        String placement,
        String target,
        String client,
        @Nullable ApiException error) {
    /**
     * Returns the initial form, which overwrites nothing. {@code viaClient} is the other client that opened the backup, or
     * empty.
     */
    static RestoreDestinationPage initial(
            RestorableClients clients, RestoreSelection selection, String viaClient, Instant now) {
        return new RestoreDestinationPage(
                clients,
                selection,
                viaClient.isEmpty() && clients.canRestoreToOrigin(selection.piece())
                        ? "beside"
                        : "other",
                selection.suggestedTarget(now),
                viaClient,
                null);
    }

    RestoreDestinationPage withError(ApiException refusal) {
        return new RestoreDestinationPage(clients, selection, placement, target, client, refusal);
    }

    /** @throws ApiException USAGE when the form is not filled in */
    RestorePlan toPlan() {
        String own = selection.piece().client().toString();
        RestoreSelection inPlace = selection.forInPlaceRestore();
        return switch (placement) {
            case "beside" -> new RestorePlan(inPlace, own, target, Overwrite.REFUSE);
            case "replace" -> new RestorePlan(inPlace, own, inPlace.folder(), Overwrite.ALWAYS);
            case "exact" ->
                    new RestorePlan(inPlace, own, inPlace.folder(), Overwrite.CHANGED, true);
            case "missing" -> new RestorePlan(inPlace, own, inPlace.folder(), Overwrite.NEVER);
            case String other when other.equals("other") && !client.isEmpty() ->
                    new RestorePlan(selection, client, target, Overwrite.REFUSE);
            default ->
                    throw ApiException.usage(
                            "No restore target was chosen.",
                            "Choose a place, or name the other client.");
        };
    }
}
