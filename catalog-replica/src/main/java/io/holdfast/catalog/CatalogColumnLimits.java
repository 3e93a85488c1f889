package io.holdfast.catalog;

import io.holdfast.standard.CatalogRecord;

/** The column lengths of SCHEMA.md, in characters. Pure. */
final class CatalogColumnLimits {
    static final int MAX_REASON = 1024;
    private static final int MAX_NAME = 255;
    private static final int MAX_TYPE = 64;
    private static final int MAX_DATA_PIECE = 4096;
    private static final int MAX_LOCATION = 8192;
    private static final int MAX_FIELD_VALUE = 4096;

    private CatalogColumnLimits() {}

    static void check(CatalogRow row) throws CatalogException.Refused {
        CatalogRecord record = row.record();
        check("client", record.clientName(), MAX_NAME);
        check("data_piece", record.dataPiece(), MAX_DATA_PIECE);
        check("data_piece_type", record.type(), MAX_TYPE);
        check("data_piece_owner", record.owner(), MAX_NAME);
        check("backup_location", record.location(), MAX_LOCATION);
        check("origin_catalog", record.originCatalog(), MAX_NAME);
        for (var field : record.optional().entrySet()) {
            check("optional field name", field.getKey(), MAX_NAME);
            check("optional field " + field.getKey(), field.getValue(), MAX_FIELD_VALUE);
        }
    }

    static void check(String column, String text, int limit) throws CatalogException.Refused {
        if (text.length() > limit) {
            throw new CatalogException.Refused(
                    "Refused a catalog row: %s has %s characters, its limit is %s"
                            .formatted(column, text.length(), limit),
                    "Shorten it");
        }
    }
}
