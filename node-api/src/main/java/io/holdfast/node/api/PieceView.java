package io.holdfast.node.api;

import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Source;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A data piece (one backup) as the catalog records it, with its protection status.
 *
 * @param piece its identity, UUIDv7
 * @param client whose data it is
 * @param clientName the client's present name; if it had another when the backup was taken, that is {@code formerClientName} in
 *     {@code optional}
 * @param dataPiece what was backed up: path or database
 * @param type {@code files/full}, {@code files/incremental}, ...
 * @param owner the data owner
 * @param location where it is stored, logical and as resolved now
 * @param backupTime leader's time at the start of the job
 * @param expiry when it expires, at the site that keeps it longer; absent for never, and while it cannot be predicted
 * @param byPolicy whether the expiry depends on future backups, because its policy keeps a number of them
 * @param sizeBytes source bytes that it represents
 * @param originCatalog catalog that recorded it first
 * @param protection whether it survives the loss of the local site: one that DR alone keeps does, one that has expired at DR does
 *     not
 * @param protectedAt since when
 * @param state {@code NORMAL}, {@code ENDING} while its manual expiry can be undone, {@code EXPIRED}, {@code LOST} with its
 *     storage, or {@code RECOVERED_FROM_DIVERGENCE} when a returned site brought it
 * @param keptAt the sites where it has not expired, {@code local} and {@code dr}; one alone when the policy lets
 *     that one keep longer, none when it is EXPIRED
 * @param optional the vendor's fields: {@code job}, {@code epoch}, {@code root}, {@code files}, {@code sources}, {@code
 *     lacks}, {@code stored}, {@code changes}, {@code machine}, {@code unconfirmed}, {@code label}, ...; and {@code mark} if it is {@code suspect}, {@code bad} or {@code good}.
 *     {@code copies} names the sites and vaults that have it, and {@code copiesUnknown} those that may, with commas between them
 */
public record PieceView(
        UUID piece,
        UUID client,
        String clientName,
        String dataPiece,
        String type,
        String owner,
        IdentifierView location,
        Moment backupTime,
        @Nullable Moment expiry,
        boolean byPolicy,
        long sizeBytes,
        String originCatalog,
        Protection protection,
        @Nullable Moment protectedAt,
        String state,
        List<String> keptAt,
        Map<String, String> optional) {
    public PieceView {
        keptAt = List.copyOf(keptAt);
        optional = java.util.Collections.unmodifiableSortedMap(new TreeMap<>(optional));
    }

    PieceView withOptional(Map<String, String> fields) {
        return new PieceView(
                piece,
                client,
                clientName,
                dataPiece,
                type,
                owner,
                location,
                backupTime,
                expiry,
                byPolicy,
                sizeBytes,
                originCatalog,
                protection,
                protectedAt,
                state,
                keptAt,
                fields);
    }

    public BackupFacts facts() {
        return BackupFacts.of(this);
    }

    /** Returns the path of the tree's root, such as {@code /postgres:/orders} for {@code postgres://orders}. */
    public String root() {
        return Source.path(dataPiece);
    }

    /** Returns the backed-up paths and named sources. If there are several, {@link #dataPiece} is their common folder. */
    public List<String> sources() {
        return facts().sources();
    }

    /** Returns the sources stored as dumps, such as databases, which a plain file restore does not recreate. */
    public List<String> dumps() {
        return sources().stream()
                .filter(s -> Source.isNamed(s) && !Source.parse(s).isTree())
                .toList();
    }

    /** Returns the sources that are missing or incomplete, for example because a disk was not mounted. */
    public List<String> lacks() {
        return facts().lacks();
    }

    /** Whether it was expired manually, for example as compromised, and that can still be undone. */
    public boolean ending() {
        return facts().isEnding();
    }

    /** Returns the bytes uploaded after deduplication and compression, if the catalog row records them. */
    public Optional<Long> storedBytes() {
        return Optional.ofNullable(optional.get(CatalogRecord.STORED))
                .filter(text -> text.matches("[0-9]{1,18}"))
                .map(Long::valueOf);
    }
}
