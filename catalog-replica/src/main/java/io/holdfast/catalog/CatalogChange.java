package io.holdfast.catalog;

import java.util.Optional;
import java.util.UUID;

/** The change that one outbox entry carries. */
public sealed interface CatalogChange {
    /** Returns the id of the affected piece. */
    UUID piece();

    /** Returns the row that the change writes, if any. */
    default Optional<CatalogRow> writtenRow() {
        return Optional.empty();
    }

    /** A backup ended and its row was written. */
    record Recorded(CatalogRow row) implements CatalogChange {
        @Override
        public UUID piece() {
            return row.piece();
        }

        @Override
        public Optional<CatalogRow> writtenRow() {
            return Optional.of(row);
        }
    }

    /** The piece was marked as deleted. */
    record Forgotten(Tombstone tombstone) implements CatalogChange {
        @Override
        public UUID piece() {
            return tombstone.piece();
        }
    }

    /** A placeholder for a row that belongs to another catalog; the receiver skips it. */
    record Elsewhere(UUID piece) implements CatalogChange {}

    /** A row rebuilt from the cluster state or its PIECE frame. It never replaces a row that the receiver has. */
    record Rebuilt(CatalogRow row) implements CatalogChange {
        @Override
        public UUID piece() {
            return row.piece();
        }

        @Override
        public Optional<CatalogRow> writtenRow() {
            return Optional.of(row);
        }
    }
}
