package io.holdfast.agent.stream;

import io.holdfast.agent.piece.JobFailed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses a method's {@code KEY = VALUE} file on the client, in the syntax of the databases' own configuration files. */
public final class SettingsFile {
    private static final Pattern VALUE_PATTERN =
            Pattern.compile("\\h*+(?<quote>[\"']?)(?<value>.*?)\\k<quote>(?:\\h++[#;](?!\\d).*|\\h*+)");

    private static final Pattern SECTION_PATTERN = Pattern.compile("(\\[[\\w.-]+])\\h*(?:[#;].*)?");

    /** The sections of a {@code my.cnf} that describe a client's connection. Another one's {@code user} or {@code host} means something else. */
    private static final Pattern CLIENT_SECTION =
            Pattern.compile("(?i)\\[(client(-server|-mariadb)?|mysql(dump)?|mariadb-(client|dump))]");

    private SettingsFile() {}

    /**
     * Returns the settings; empty if the file is missing. See {@link AgentAllowListFiles#requireWriteProtected} for {@code
     * top}.
     */
    public static Map<String, String> read(Path file, Path top, List<String> allowedKeys) throws IOException {
        Map<String, String> settings = new HashMap<>();
        for (String line : AgentAllowListFiles.lines(file, top)) {
            Matcher section = SECTION_PATTERN.matcher(line);
            if (section.matches() && !CLIENT_SECTION.matcher(section.group(1)).matches()) {
                throw new JobFailed("%s has the section %s, which is not for a client. Remove it, with its lines"
                        .formatted(file, section.group(1)));
            }
            if (section.matches() || line.startsWith(";")) {
                continue;
            }
            String[] parts = line.split("=", 2);
            if (parts.length < 2 || !allowedKeys.contains(parts[0].strip())) {
                // Do not quote the line: it may contain a password.
                throw new JobFailed(file + " has a line that is not KEY = VALUE, with one of " + allowedKeys);
            }
            settings.put(parts[0].strip(), parseValue(parts[0].strip(), parts[1]));
        }
        return settings;
    }

    /** The value without quotes and trailing comment. A password may contain both, so it is taken literally. "Disk #2" has no comment. */
    private static String parseValue(String key, String text) {
        Matcher value = VALUE_PATTERN.matcher(text);
        return !key.equals("password") && value.matches() ? value.group("value") : text.strip();
    }
}
