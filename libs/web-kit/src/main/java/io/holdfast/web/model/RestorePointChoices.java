package io.holdfast.web.model;

import io.holdfast.node.api.BackupMark;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Sizes;
import io.holdfast.web.page.PageFormat;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Ranks and labels the backups that a restore page offers. */
public final class RestorePointChoices {
    private RestorePointChoices() {}

    /** Of backups, newest first: the first that has all its client's sources whole, or else the first. One that is to expire comes last. */
    public static Optional<PieceView> best(List<PieceView> backups) {
        return backups.stream()
                .sorted(
                        Comparator.comparing(PieceView::ending)
                                .thenComparing(backup -> !isWhole(backup)))
                .findFirst();
    }

    /** Whether a backup has all its client's sources whole. */
    public static boolean isWhole(PieceView backup) {
        return backup.lacks().isEmpty() && !backup.optional().containsKey("partial");
    }

    /** A backup in a list of them. */
    public static String label(PieceView backup) {
        return PageFormat.exact(backup.backupTime())
                + ", "
                + Sizes.of(backup.sizeBytes())
                + (isWhole(backup) ? "" : ", incomplete")
                + BackupMark.warningOf(backup).map(mark -> ", " + mark.word()).orElse("");
    }

    /** Whether it is still listed, and cannot be restored. */
    public static boolean isGone(PieceView point) {
        return List.of("LOST", "EXPIRED").contains(point.state());
    }
}
