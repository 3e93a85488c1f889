package io.holdfast.web.model;

import io.holdfast.node.api.JobView;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.Source;
import io.holdfast.web.page.PageLinks;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The selection and destination of a restore. Pure.
 *
 * @param client name or id of the one that receives it
 * @param target folder there
 */
public record RestorePlan(
        RestoreSelection selection, String client, String target, Overwrite overwrite) {
    /** What a job does. The review shows this, and starts it: so it is the very thing that was tried, whoever made the link. */
    public static RestorePlan of(JobView job, PieceView piece) {
        Identifier output = output(job);
        return new RestorePlan(
                RestoreSelection.of(piece, output),
                job.clientName(),
                Source.place(output),
                Overwrite.of(output));
    }

    static Identifier output(JobView job) {
        return Identifier.parse(job.identifiers().getFirst().output().logical());
    }

    private String from() {
        return RestoreSelection.below(selection.piece().root(), selection.folder());
    }

    /** What the cluster is asked for it. */
    public Requests.Restore request(boolean dryRun, @Nullable UUID job, @Nullable String grant) {
        return new Requests.Restore(
                selection.piece().piece(),
                client,
                target,
                from(),
                selection.paths(),
                overwrite.word(),
                dryRun,
                false,
                job,
                grant);
    }

    /** The same at the command line. */
    public String command() {
        PieceView piece = selection.piece();
        List<String> words =
                new ArrayList<>(
                        List.of(
                                "restore",
                                piece.piece() + (from().isEmpty() ? "" : ":" + selection.folder()),
                                "--to",
                                client,
                                "--target",
                                target));
        selection.paths().forEach(path -> words.addAll(List.of("--include", path)));
        if (overwrite != Overwrite.REFUSE) {
            words.addAll(List.of("--overwrite", overwrite.word()));
        }
        return PageLinks.command(words.toArray(String[]::new));
    }
}
