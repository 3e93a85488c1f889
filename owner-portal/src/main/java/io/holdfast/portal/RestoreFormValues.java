package io.holdfast.portal;

import io.holdfast.node.api.ApiException;
import io.holdfast.standard.Overwrite;
import io.holdfast.web.model.RestorePlan;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * What an owner has chosen in a restore form, to show it again after Back or a refusal. Empty where nothing is chosen yet.
 *
 * @param point the backup's id
 * @param where {@code copy}, {@code missing}, {@code replace} or {@code other}
 * @param to the id of the other system
 * @param shares whether the owner accepts that this system can read all of the backup
 */
public record RestoreFormValues(
        String point,
        List<String> names,
        String where,
        String to,
        boolean shares,
        @Nullable ApiException refusal) {
    /** The label of the field for {@code shares}. */
    public static final String SHARE_LABEL = "That system may read all of this backup";

    static RestoreFormValues submitted(PortalRequest request, @Nullable ApiException refusal) {
        return new RestoreFormValues(
                request.field("point"),
                request.fields("name"),
                request.field("where"),
                request.field("to"),
                !request.field("share").isEmpty(),
                refusal);
    }

    /** The values that led to a dry run on this system. */
    static RestoreFormValues of(RestorePlan tried, UUID system) {
        boolean isOther = !system.equals(tried.selection().piece().client());
        return new RestoreFormValues(
                tried.selection().piece().piece().toString(),
                tried.selection().names(),
                isOther
                        ? "other"
                        : tried.overwrite() == Overwrite.REFUSE
                                ? "copy"
                                : tried.overwrite().replaces() ? "replace" : "missing",
                isOther ? system.toString() : "",
                tried.sharesMore(),
                null);
    }
}
