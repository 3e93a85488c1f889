package io.holdfast.catalog;

import java.util.Optional;
import java.util.UUID;

/** The change that one outbox entry carries. */
public sealed interface CatalogChange {
    /** The data piece it is about. */
    UUID piece();

    /** The row that it writes; empty when it writes none. */
    default Optional<CatalogRow> written() {
        return Optional.empty();
    }

    /** A backup ended and its row was written. */
    record Recorded(CatalogRow row) implements CatalogChange {
        @Override
        public UUID piece() {
            return row.piece();
        }

        @Override
        public Optional<CatalogRow> written() {
            return Optional.of(row);
        }
    }

    /** The piece is no longer wanted. */
    record Forgotten(Tombstone tombstone) implements CatalogChange {
        @Override
        public UUID piece() {
            return tombstone.piece();
        }
    }

    /** A row that belongs into another catalog than the one it is sent to: it is passed over there. */
    record Elsewhere(UUID piece) implements CatalogChange {}

    /** The row was read back from the cluster state, or from its PIECE frame; it yields to what a receiver knows already. */
    record Rebuilt(CatalogRow row) implements CatalogChange {
        @Override
        public UUID piece() {
            return row.piece();
        }

        @Override
        public Optional<CatalogRow> written() {
            return Optional.of(row);
        }
    }
}
