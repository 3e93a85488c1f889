package io.holdfast.agent.database;

import io.holdfast.agent.stream.ProgramOutput;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Says what nodes may read of the messages of one MariaDB or MySQL client. An error keeps its text only if its code is known to
 * quote nothing but names, whatever the server's language.
 */
final class MariaDbErrorFilter implements UnaryOperator<String> {
    private static final Pattern ERROR_HEAD =
            Pattern.compile("ERROR (\\d{1,5})(?: \\((\\w\\w)\\w*\\))?(?: at line \\d+)?: ");

    /** The classes of SQLSTATE for connections, accounts, databases, deadlocks, access and definitions, and interruptions. */
    private static final Set<String> CLASSES_WITHOUT_DATA = Set.of("08", "28", "3D", "40", "42", "70");

    /** Syntax errors, which quote the statement. */
    private static final Set<Integer> CODES_WITH_DATA = Set.of(1064, 1149, 1231);

    /** Of other classes: files and engines, constraints and columns by name, accounts, views and routines, and the server's state. */
    private static final Set<Integer> CODES_WITHOUT_DATA = Set.of(
            3, 1005, 1006, 1007, 1008, 1010, 1016, 1017, 1018, 1021, 1025, 1026, 1030, 1033, 1034, 1036, 1037, 1041,
            1048, 1114, 1129, 1130, 1193, 1194, 1195, 1197, 1205, 1206, 1215, 1217, 1264, 1265, 1273, 1290, 1347, 1356,
            1364, 1381, 1396, 1406, 1418, 1419, 1436, 1446, 1449, 1450, 1451, 1452, 1524, 1577, 1690, 1813, 1822, 1824,
            1836, 1877, 1932, 1959, 3105, 3780, 3819, 4025);

    private static final Map<String, String> CAUSE_BY_CLASS =
            Map.of("22", "a value is invalid ", "23", "a constraint is violated ", "42", "a statement is invalid ");

    /** A value may have line breaks, so the lines after a withheld text are part of it. */
    private boolean isWithholding;

    @Override
    public String apply(String line) {
        Matcher error = ERROR_HEAD.matcher(line);
        if (!error.lookingAt()) {
            return isWithholding ? "" : line;
        }
        int code = Integer.parseInt(error.group(1));
        String sqlClass = Objects.requireNonNullElse(error.group(2), "");
        boolean isOfClient = code / 1000 == 2;
        isWithholding = !isOfClient
                && !CODES_WITHOUT_DATA.contains(code)
                && (CODES_WITH_DATA.contains(code) || !CLASSES_WITHOUT_DATA.contains(sqlClass));
        return isWithholding
                ? error.group() + CAUSE_BY_CLASS.getOrDefault(sqlClass, "") + ProgramOutput.WITHHELD
                : line;
    }
}
