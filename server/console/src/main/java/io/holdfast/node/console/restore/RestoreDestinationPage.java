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
        String place,
        String target,
        String client,
        @Nullable ApiException error) {
    /**
     * Returns the initial form, which overwrites nothing. {@code viaClient} is the other client that opened the backup, or
     * empty.
     */
    static RestoreDestinationPage first(
            RestorableClients clients, RestoreSelection selection, String via, Instant now) {
        return new RestoreDestinationPage(
                clients,
                selection,
                via.isEmpty() && clients.canTakeBack(selection.piece()) ? "beside" : "other",
                selection.beside(now),
                via,
                null);
    }

    RestoreDestinationPage with(ApiException refusal) {
        return new RestoreDestinationPage(clients, selection, place, target, client, refusal);
    }

    /** @throws ApiException USAGE when the form is not filled in */
    RestorePlan plan() {
        String own = selection.piece().client().toString();
        RestoreSelection home = selection.inPlace();
        return switch (place) {
            case "beside" -> new RestorePlan(home, own, target, Overwrite.REFUSE);
            case "replace" -> new RestorePlan(home, own, home.folder(), Overwrite.ALWAYS);
            case "missing" -> new RestorePlan(home, own, home.folder(), Overwrite.NEVER);
            case String other when other.equals("other") && !client.isEmpty() ->
                    new RestorePlan(selection, client, target, Overwrite.REFUSE);
            default ->
                    throw new ApiException(
                            ApiException.Kind.USAGE,
                            "No restore target was chosen.",
                            "Choose a place, or name the other client.");
        };
    }
}
