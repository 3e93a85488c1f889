package io.holdfast.agent.database;

import io.holdfast.standard.Letters;
import java.util.Locale;

/** A table, view, routine, trigger or event of a database. */
record MariaDbObject(Kind kind, String name) {
    /** In the order of creation: a view may call a routine, and an event may start at once. */
    enum Kind {
        TABLE,
        FUNCTION,
        PROCEDURE,
        PACKAGE,
        PACKAGE_BODY,
        VIEW,
        TRIGGER,
        EVENT;

        static Kind of(String keyword) {
            return valueOf(keyword.toUpperCase(Locale.ROOT).replace(' ', '_'));
        }

        String keyword() {
            return name().replace('_', ' ');
        }

        boolean isRoutine() {
            return this == FUNCTION || this == PROCEDURE || isPackage();
        }

        private boolean isPackage() {
            return this == PACKAGE || this == PACKAGE_BODY;
        }
    }

    /** A {@linkplain LineFilterStream#toRaw raw} statement, from a template with one {@code %s} for the kind and one for the name. */
    String statement(String template) {
        return "SET sql_mode = '%s'; %s;"
                .formatted(
                        kind.isPackage() ? "ORACLE" : "",
                        LineFilterStream.toRaw(
                                template.formatted(kind.keyword(), MariaDbClientRunner.quoteIdentifier(name))));
    }

    String dropStatement() {
        return statement("DROP %s IF EXISTS %s");
    }

    @Override
    public String toString() {
        return Letters.lower(kind.keyword()) + " " + name;
    }
}
