package io.holdfast.node.console.restore;

import io.holdfast.node.api.ApiException;
import io.holdfast.standard.Overwrite;
import io.holdfast.web.model.RestorePlan;
import io.holdfast.web.model.RestoreSelection;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The third step: the restore's destination, as the form has it. Pure.
 *
 * @param place {@code beside}, {@code replace}, {@code missing} or {@code other}
 * @param target folder, for the first and the last of these
 * @param client name of the other one
 */
public record RestoreDestinationPage(
        RestorableClients clients,
        RestoreSelection selection,
        String place,
        String target,
        String client,
        @Nullable ApiException error) {
    /** With the choice that overwrites nothing. {@code via} is the other client that has opened the backup, or empty. */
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
