package io.holdfast.web.model;

import io.holdfast.node.api.BackupSharing;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.RestoreSpec.Flag;
import io.holdfast.standard.Source;
import io.holdfast.web.page.PageLinks;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The selection and destination of a restore.
 *
 * @param client the name or id of the target client
 * @param target the destination folder on that client
 */
public record RestorePlan(
        RestoreSelection selection, String client, String target, Overwrite overwrite, boolean delete) {
    /** A restore that removes nothing. */
    public RestorePlan(RestoreSelection selection, String client, String target, Overwrite overwrite) {
        this(selection, client, target, overwrite, false);
    }

    /** Rebuilds the plan from a job rather than from the link, so that the review starts exactly what the dry run tested. */
    public static RestorePlan of(JobView job, PieceView piece) {
        Identifier output = outputIdentifier(job);
        return new RestorePlan(
                RestoreSelection.of(piece, output),
                job.clientName(),
                Source.place(output),
                Overwrite.of(output),
                Flag.DELETE.isIn(output));
    }

    static Identifier outputIdentifier(JobView job) {
        return Identifier.parse(job.identifiers().getFirst().output().logical());
    }

    private String relativeFolder() {
        return RestoreSelection.relativize(selection.piece().root(), selection.folder());
    }

    /** Whether another client gets the key to more than what is selected. */
    public boolean sharesMore() {
        PieceView piece = selection.piece();
        return !client.equals(piece.client().toString())
                && !client.equals(piece.clientName())
                && BackupSharing.isPart(piece, relativeFolder(), selection.absolutePaths());
    }

    public Requests.Restore toRequest(boolean dryRun, @Nullable UUID job, @Nullable String grant) {
        return new Requests.Restore(
                selection.piece().piece(),
                client,
                target,
                relativeFolder(),
                selection.absolutePaths(),
                overwrite.word(),
                dryRun,
                false,
                job,
                grant,
                delete,
                false,
                null);
    }

    /** Returns the equivalent {@code holdfast restore} command. */
    public String command() {
        PieceView piece = selection.piece();
        String backup = piece.piece() + (relativeFolder().isEmpty() ? "" : ":" + selection.folder());
        List<String> words = new ArrayList<>(List.of("restore", backup, "--to", client, "--target", target));
        selection.absolutePaths().forEach(path -> words.addAll(List.of("--include", path)));
        if (overwrite != Overwrite.REFUSE) {
            words.addAll(List.of("--overwrite", overwrite.word()));
        }
        if (delete) {
            words.add("--delete");
        }
        if (sharesMore()) {
            words.add("--share-backup");
        }
        return PageLinks.command(words.toArray(String[]::new));
    }
}
