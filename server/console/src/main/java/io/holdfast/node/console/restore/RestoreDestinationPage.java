package io.holdfast.node.console.restore;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupSharing;
import io.holdfast.node.api.PieceView;
import io.holdfast.standard.Overwrite;
import io.holdfast.web.model.RestorePlan;
import io.holdfast.web.model.RestoreSelection;
import io.holdfast.web.page.PageLinks;
import java.time.Instant;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The third restore step: the destination form. Pure.
 *
 * @param placement {@code beside}, {@code replace}, {@code missing} or {@code other}
 * @param target the target folder, for {@code beside} and {@code other}
 * @param client the target client, for {@code other}
 * @param shares whether the user accepts that this client can read all of the backup
 */
public record RestoreDestinationPage(
        RestorableClients clients,
        RestoreSelection selection,
        String placement,
        String target,
        String client,
        boolean shares,
        @Nullable ApiException error) {
    /** The label of the field for {@code shares}. */
    public static final String SHARE_LABEL = "It may read all of this backup";

    /** Links to this form as it was filled in for a plan. */
    public static String link(RestorePlan plan) {
        PieceView piece = plan.selection().piece();
        String placement = !plan.client().equals(piece.clientName())
                ? "other"
                : switch (plan.overwrite()) {
                    case REFUSE -> "beside";
                    case OLDER, CHANGED, ALWAYS -> plan.delete() ? "exact" : "replace";
                    case NEVER -> "missing";
                };
        boolean isOther = placement.equals("other");
        return PageLinks.to(
                plan.selection().destinationLink(),
                "place",
                placement,
                "target",
                plan.overwrite() == Overwrite.REFUSE ? plan.target() : null,
                "via",
                isOther ? plan.client() : null);
    }

    /** Returns the form of a link. Unless that says otherwise, it overwrites nothing. */
    static RestoreDestinationPage initial(
            RestorableClients clients, RestoreSelection selection, UnaryOperator<String> field, Instant now) {
        String viaClient = field.apply("via");
        return new RestoreDestinationPage(
                clients,
                selection,
                !field.apply("place").isEmpty()
                        ? field.apply("place")
                        : viaClient.isEmpty() && clients.canRestoreToOrigin(selection.piece()) ? "beside" : "other",
                field.apply("target").isEmpty() ? selection.suggestedTarget(now) : field.apply("target"),
                viaClient,
                false,
                null);
    }

    RestoreDestinationPage withError(ApiException refusal) {
        return new RestoreDestinationPage(clients, selection, placement, target, client, shares, refusal);
    }

    /** @throws ApiException if the form is not filled in, or would share more than the user accepts */
    RestorePlan toPlan() {
        RestorePlan plan = chosenPlan();
        if (plan.sharesMore() && !shares) {
            throw BackupSharing.refusal(client, "“" + SHARE_LABEL + "”");
        }
        return plan;
    }

    private RestorePlan chosenPlan() {
        String own = selection.piece().client().toString();
        RestoreSelection inPlace = selection.forInPlaceRestore();
        return switch (placement) {
            case "beside" -> new RestorePlan(inPlace, own, target, Overwrite.REFUSE);
            case "replace" -> new RestorePlan(inPlace, own, inPlace.folder(), Overwrite.ALWAYS);
            case "exact" -> new RestorePlan(inPlace, own, inPlace.folder(), Overwrite.CHANGED, true);
            case "missing" -> new RestorePlan(inPlace, own, inPlace.folder(), Overwrite.NEVER);
            case String other
            when other.equals("other") && !client.isEmpty() ->
                new RestorePlan(selection, client, target, Overwrite.REFUSE);
            default ->
                throw ApiException.usage("No restore target was chosen.", "Choose a place, or name the other client.");
        };
    }
}
