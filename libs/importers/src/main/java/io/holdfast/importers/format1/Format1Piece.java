package io.holdfast.importers.format1;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.UUID;

/** The catalog's record of a backup, with the id of its PIECE frame. */
record Format1Piece(
        UUID id, UUID client, String clientName, String source, long timeMicros, long expiryMicros, ByteString header) {
    /** Parses a CatalogRecord from the log. */
    static Format1Piece ofRow(Format1Message row, ByteString header) throws IOException {
        return new Format1Piece(
                row.uuid(1), row.uuid(2), row.text(3), row.text(4), row.number(8), row.number(9), header);
    }

    /** Parses a PieceBody from a store. */
    static Format1Piece ofBody(Format1Message body, ByteString header) throws IOException {
        return new Format1Piece(
                body.uuid(2), body.uuid(6), body.text(7), body.text(8), body.sint64(12), body.sint64(13), header);
    }
}
