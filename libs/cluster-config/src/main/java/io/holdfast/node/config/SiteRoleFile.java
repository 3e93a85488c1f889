package io.holdfast.node.config;

import io.holdfast.common.DurableFile;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Sha256;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The durable role of a node's site, {@code role.json}: one line of JSON and one line with its SHA-256. It holds the last known
 * role; an ACTIVE node still needs confirmation after a start (transition T3). A truncated or edited file is rejected, never
 * treated as absent.
 *
 * <pre>
 * {"role":"ACTIVE","epoch":"1.local","lineage":"8c7e..."}
 * sha256:9f86d0...
 * </pre>
 *
 * @param epoch the newest epoch when the role was saved
 * @param lineage the Raft group when the role was saved
 */
public record SiteRoleFile(SiteRole role, Epoch epoch, UUID lineage) {
    private static final Pattern JSON_LINE_PATTERN = Pattern.compile(
            "\\{\"role\":\"(" + Stream.of(SiteRole.values()).map(SiteRole::name).collect(Collectors.joining("|"))
                    + ")\",\"epoch\":\"([0-9]{1,17}\\.[a-z]{2,10})\"," + "\"lineage\":\"([0-9a-f-]{36})\"}");
    private static final String EXPECTED_FORMAT =
            "{\"role\":\"ACTIVE\",\"epoch\":\"1.local\",\"lineage\":\"UUID\"} and a line sha256:HEX";

    /**
     * Reads a role file.
     *
     * @return empty only when there is no such file
     * @throws IOException when it cannot be read
     * @throws FormatException when it is truncated or modified
     */
    public static Optional<SiteRoleFile> read(Path file) throws IOException {
        if (Files.notExists(file)) {
            return Optional.empty();
        }
        if (Files.size(file) > 4096) {
            throw new FormatException("role file", file.toString(), 4096, EXPECTED_FORMAT);
        }
        String text = Files.readString(file, StandardCharsets.UTF_8);
        int end = text.indexOf('\n');
        if (end < 0 || !text.equals(withChecksum(text.substring(0, end)))) {
            throw new FormatException(
                    "role file " + file, text, Math.max(0, end), "a matching checksum: " + EXPECTED_FORMAT);
        }
        Matcher line = JSON_LINE_PATTERN.matcher(text.substring(0, end));
        if (!line.matches()) {
            throw new FormatException("role file " + file, text, EXPECTED_FORMAT);
        }
        return Optional.of(new SiteRoleFile(
                SiteRole.valueOf(line.group(1)), Epoch.parse(line.group(2)), UUID.fromString(line.group(3))));
    }

    /** Writes the file atomically and durably. */
    public void write(Path file) throws IOException {
        Files.createDirectories(file.toAbsolutePath().resolveSibling("").normalize());
        byte[] bytes = withChecksum(
                        "{\"role\":\"%s\",\"epoch\":\"%s\",\"lineage\":\"%s\"}".formatted(role, epoch, lineage))
                .getBytes(StandardCharsets.UTF_8);
        DurableFile.write(file, bytes);
    }

    private static String withChecksum(String line) {
        return line + "\nsha256:" + Sha256.hex(line) + "\n";
    }
}
