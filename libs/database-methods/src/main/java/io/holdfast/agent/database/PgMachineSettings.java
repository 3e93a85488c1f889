package io.holdfast.agent.database;

import static io.holdfast.agent.database.PgConfigSyntax.elements;

import io.holdfast.standard.Letters;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Adapts the settings that belong to a machine when a server moves to another. Each change leaves a comment with the former value,
 * and the next move begins by taking the changes back, so that a server comes home as it has left.
 */
final class PgMachineSettings {
    /** The key in the server's settings that lists what stays as this machine has it. */
    static final String KEEP_KEY = "keep-settings";

    /** Its value that leaves a configuration outside the data folder alone. */
    static final String KEEP_ALL = "all";

    static final String PID_FILE = "external_pid_file";

    private static final String PORT = "port";
    private static final String ADDRESSES = "listen_addresses";
    private static final String SOCKETS = "unix_socket_directories";
    private static final String STANDBYS = "synchronous_standby_names";
    private static final String ARCHIVE_MODE = "archive_mode";
    private static final List<String> ARCHIVE = List.of(ARCHIVE_MODE, "archive_command", "archive_library");
    private static final List<String> FOLDERS = List.of("log_directory", "stats_temp_directory");
    private static final Set<String> ANY_ADDRESS = Set.of("*", "0.0.0.0", "::");

    private static final String MARK = "# Before Holdfast moved this server: ";
    private static final String TURNED_OFF = "# Of another machine: ";
    private static final String UNSET = " was not set";
    private static final Pattern MARKED = Pattern.compile("(?md)^" + MARK + "([\\w.$]+)(.*)\\n?");

    private final PgConfig config;
    private final Map<String, String> own;
    private final DatabaseConnectionConfig server;
    private final List<String> changed = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();

    /** @param own what this machine's configuration has said so far; empty if it had none */
    PgMachineSettings(PgConfig config, Map<String, String> own, DatabaseConnectionConfig server) {
        this.config = config;
        this.own = own;
        this.server = server;
    }

    static boolean keepsAll(DatabaseConnectionConfig server) {
        return kept(server).contains(KEEP_ALL);
    }

    private static List<String> kept(DatabaseConnectionConfig server) {
        return elements(Letters.lower(server.get(KEEP_KEY).orElse("")));
    }

    /** Whether this machine's value of a setting may be needed. */
    static boolean concerns(String name, DatabaseConnectionConfig server) {
        return Stream.of(List.of(PID_FILE, PORT, ADDRESSES, SOCKETS, STANDBYS), ARCHIVE, FOLDERS, kept(server))
                .anyMatch(names -> names.contains(name));
    }

    /** The names of the settings that differ from the backup's. */
    List<String> changed() {
        return List.copyOf(changed);
    }

    List<String> warnings() {
        return List.copyOf(warnings);
    }

    /** Applies {@link #KEEP_KEY} alone, for a backup of this machine. */
    void keepListed() {
        kept(server).stream().filter(name -> !name.equals(KEEP_ALL)).forEach(this::keepOwn);
    }

    /** @param address at which the cluster reaches this machine */
    void move(String address) throws IOException {
        takeBackEarlierMove();
        keepListed();
        Map<String, String> theirs = config.settings();
        if (PgConfigSyntax.isOn(theirs.getOrDefault(ARCHIVE_MODE, "")) && !isDecided(ARCHIVE_MODE)) {
            warnings.add(
                    "Archiving is off, because the backup's archive_command would write to the archive of the other machine. Set archive_mode in this machine's own configuration to decide that");
        }
        ARCHIVE.forEach(this::keepOwn);
        if (!theirs.getOrDefault(STANDBYS, "").isEmpty() && !isDecided(STANDBYS)) {
            warnings.add(
                    "%s is cleared, because every write would wait for a standby of the other machine. Set it in this machine's own configuration to decide that"
                            .formatted(STANDBYS));
        }
        keepOwn(STANDBYS);
        if (server.get(PORT).isPresent() && !own.isEmpty()) {
            keepOwn(PORT);
        }
        for (String name : FOLDERS) {
            if (isMissing(theirs.getOrDefault(name, ""))) {
                keepOwn(name);
            }
        }
        if (server.get("socket").isPresent() && own.containsKey(SOCKETS)
                || elements(theirs.getOrDefault(SOCKETS, "")).stream().anyMatch(this::isMissing)) {
            keepOwn(SOCKETS);
        }
        if (!kept(server).contains(ADDRESSES)) {
            addAddress(theirs.getOrDefault(ADDRESSES, ""), address);
        }
    }

    private boolean isDecided(String name) {
        return own.containsKey(name) || kept(server).contains(name);
    }

    private boolean isMissing(String folder) {
        return folder.startsWith("/") && !Files.isDirectory(PgConfig.resolve(config.main(), folder));
    }

    /** A foreign address stays in the list: the server skips it, and a hook may yet bring it here. */
    private void addAddress(String theirs, String address) throws IOException {
        List<String> foreign = new ArrayList<>();
        for (String one : elements(theirs)) {
            if (!ANY_ADDRESS.contains(one) && !DatabaseConnectionConfig.isThisMachine(one)) {
                foreign.add(one);
            }
        }
        if (foreign.isEmpty()) {
            return;
        }
        if (elements(own.getOrDefault(ADDRESSES, "")).stream()
                .anyMatch(one -> !one.matches("localhost|127\\..*|::1"))) {
            keepOwn(ADDRESSES);
            return;
        }
        String here = DatabaseConnectionConfig.isThisMachine(address) ? address : "localhost";
        Set<String> all = new LinkedHashSet<>(elements(theirs));
        all.add(here);
        change(ADDRESSES, Optional.of(String.join(",", all)));
        warnings.add(
                "%s names %s, which this machine does not have, so the server also listens on %s. Set it in this machine's own configuration to decide that"
                        .formatted(ADDRESSES, String.join(", ", foreign), here));
    }

    private void keepOwn(String name) {
        change(name, Optional.ofNullable(own.get(name)));
    }

    private void change(String name, Optional<String> value) {
        Optional<String> former = Optional.ofNullable(config.settings().get(name));
        if (!former.equals(value)) {
            config.set(name, value, TURNED_OFF);
            config.append(
                    config.main(),
                    MARK
                            + name
                            + former.map(text -> " = " + PgConfigSyntax.quote(text))
                                    .orElse(UNSET));
            changed.add(name);
        }
    }

    private void takeBackEarlierMove() {
        List<MatchResult> marks = new ArrayList<>();
        config.editSettings(text -> {
            MARKED.matcher(text).results().forEach(marks::add);
            return MARKED.matcher(text).replaceAll("").replaceAll("(?md)^" + TURNED_OFF, "");
        });
        for (MatchResult mark : marks.reversed()) {
            config.set(
                    mark.group(1),
                    PgConfigSyntax.settings(mark.group(1) + mark.group(2)).stream()
                            .findFirst()
                            .map(PgConfigSyntax.Entry::value));
        }
    }
}
