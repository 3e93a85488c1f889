package io.holdfast.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.holdfast.node.rest.TestPki;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The published table {@code ROLES.md}, against what was found by asking. Each line with a call in its
 * first cell is a row; the columns are {@link #COLUMNS}.
 */
public final class RoleTable {
    /** Whoever may ask. {@code nobody} has no certificate. */
    public static final List<String> COLUMNS =
            List.of("nobody", "agent", "stand-in", "storage", "node", "witness", "operator", "portal", "rehearsal");

    public static final String NO = "–";
    public static final String YES = "yes";

    private static final Path FILE = Path.of(System.getProperty("holdfast.sources"), "cluster-node/ROLES.md");

    private final Map<String, List<String>> found = new LinkedHashMap<>();

    /** The certificate of a column; none for nobody. */
    public static Optional<TlsMaterial> certificate(TestPki pki, String column) {
        return switch (column) {
            case "nobody" -> Optional.empty();
            case "stand-in" -> Optional.of(pki.of("agent", "client-dr"));
            case "witness" -> Optional.of(pki.of("node", "w1"));
            case "node" -> Optional.of(pki.of("node", "d1"));
            default -> Optional.of(pki.of(column, "other"));
        };
    }

    /** Notes a row: a word for each column. */
    public void found(String call, List<String> cells) {
        assertThat(cells).hasSameSizeAs(COLUMNS);
        found.put(call, cells);
    }

    /** Compares what was found with the rows of the document that it is about. */
    public void assertPublished(Predicate<String> about) throws IOException {
        List<String> published = Files.readAllLines(FILE).stream()
                .filter(line -> line.startsWith("| `") && about.test(call(line)))
                .map(RoleTable::plain)
                .sorted()
                .toList();
        List<String> seen = found.entrySet().stream()
                .map(row -> "| `" + row.getKey() + "` | " + String.join(" | ", row.getValue()) + " |")
                .sorted()
                .toList();
        List<String> missing = new ArrayList<>(seen);
        missing.removeAll(published);
        List<String> wrong = new ArrayList<>(published);
        wrong.removeAll(seen);
        if (!missing.isEmpty() || !wrong.isEmpty()) {
            fail(
                    "%s says%n%s%nand found was%n%s%nChange the roles, or the document if that is" + " what is meant.",
                    FILE.toAbsolutePath(), String.join("\n", wrong), String.join("\n", missing));
        }
    }

    private static String call(String line) {
        return line.substring(3, line.indexOf('`', 3));
    }

    private static String plain(String line) {
        return "| "
                + String.join(
                        " | ",
                        Arrays.stream(line.substring(1).split("\\|"))
                                .map(String::strip)
                                .toList())
                + " |";
    }
}
