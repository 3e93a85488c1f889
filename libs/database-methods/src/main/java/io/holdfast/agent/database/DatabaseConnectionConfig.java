package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.SettingsFile;
import io.holdfast.standard.BooleanParser;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Identifier;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The settings for reaching a database server, from {@code databases/KIND.conf} or {@code databases/KIND@NAME.conf} in the agent's
 * folder. An identifier chooses a file by {@code server:NAME} or {@code IP:HOST}, so an order cannot send a password anywhere else. The
 * first file need not exist.
 */
final class DatabaseConnectionConfig {
    /** The server used when an identifier names none. */
    static final String DEFAULT_SERVER = "main";

    static final String SERVER_NAME_REGEX = "[\\w.:\\[\\]-]{1,200}";
    static final List<String> SERVER_PARAMS = List.of("server", "IP");

    private static final Pattern QUOTED_PASSWORD = Pattern.compile("([\"'])(.*?)\\1\\h*(?:#.*)?");
    private static final Pattern PASSWORD_ESCAPE = Pattern.compile("\\\\[btnrs\\\\\"']");

    private static final List<String> KEYS = List.of(
            "host",
            "port",
            "socket",
            "user",
            "password",
            "ca",
            "unverified",
            "shared",
            "programs",
            "run-as",
            "logs",
            "data-directory",
            "config-file",
            "keep-settings",
            "scratch",
            "scratch-server");

    private final Path file;
    private final Map<String, String> settings = new HashMap<>();
    private final List<String> wrapperCommand;

    private DatabaseConnectionConfig(Path file, List<String> wrapperCommand) {
        this.file = file;
        this.wrapperCommand = wrapperCommand;
    }

    static DatabaseConnectionConfig of(Path home, String kind, Identifier identifier) throws IOException {
        Optional<String> host = identifier.param("IP");
        if (host.isPresent() && identifier.param("server").isPresent()) {
            throw new JobFailed("Both server: and IP: choose a server. Omit one of them");
        }
        DatabaseConnectionConfig server =
                forServer(home, kind, host.or(() -> identifier.param("server")).orElse(DEFAULT_SERVER));
        host.ifPresent(address -> server.settings.putIfAbsent("host", address.replaceAll("[\\[\\]]", "")));
        return server;
    }

    static DatabaseConnectionConfig forServer(Path home, String kind, String name) throws IOException {
        Path folder = home.resolve("databases");
        if (!name.matches(SERVER_NAME_REGEX)) {
            throw new JobFailed("'" + name + "' is not a server name");
        }
        Path file = folder.resolve(kind + (name.equals(DEFAULT_SERVER) ? "" : "@" + name) + ".conf");
        if (!name.equals(DEFAULT_SERVER) && !Files.exists(file)) {
            throw new JobFailed(
                    "This client knows no server %s. To let it use one, describe it in %s".formatted(name, file));
        }
        DatabaseConnectionConfig server = new DatabaseConnectionConfig(file, List.of());
        server.settings.putAll(SettingsFile.read(file, folder, KEYS));
        if (server.settings.containsKey("password")
                && !Collections.disjoint(
                        Files.getPosixFilePermissions(file),
                        Set.of(PosixFilePermission.GROUP_READ, PosixFilePermission.OTHERS_READ))) {
            throw new JobFailed("Others may read the password in " + file + ". Run: chmod 600 " + file);
        }
        return server;
    }

    boolean isSandboxed() {
        return !wrapperCommand.isEmpty();
    }

    /** Returns the settings for a sandboxed server: the same programs, each started through the wrapper command. */
    DatabaseConnectionConfig sandboxed(List<String> command) {
        DatabaseConnectionConfig other = new DatabaseConnectionConfig(file, command);
        get("programs").ifPresent(programs -> other.settings.put("programs", programs));
        return other;
    }

    DatabaseConnectionConfig with(String key, String value) {
        DatabaseConnectionConfig other = new DatabaseConnectionConfig(file, wrapperCommand);
        other.settings.putAll(settings);
        other.settings.put(key, value);
        return other;
    }

    /** Reads a password that stands in quotes as {@code my.cnf} does: with its escapes, and without a comment after it. */
    DatabaseConnectionConfig withUnquotedPassword() {
        Matcher quoted = QUOTED_PASSWORD.matcher(get("password").orElse(""));
        if (!quoted.matches()) {
            return this;
        }
        Matcher escapes = PASSWORD_ESCAPE.matcher(quoted.group(2));
        return with(
                "password",
                escapes.replaceAll(one -> Matcher.quoteReplacement(one.group().translateEscapes())));
    }

    boolean allowsScratchServer() throws JobFailed {
        return flag("scratch-server", true);
    }

    /** Whether the client's other machine may use this server too; see {@link ServerIdentity}. */
    boolean mayBeShared() throws JobFailed {
        return flag("shared", true);
    }

    private boolean flag(String key, boolean otherwise) throws JobFailed {
        try {
            return get(key).map(BooleanParser::parse).orElse(otherwise);
        } catch (FormatException e) {
            throw new JobFailed("In " + file + ", " + key + " is neither yes nor no");
        }
    }

    /** Without a CA, anybody on the way to another machine could pose as the server, and get the password and the data. */
    void requireVerified() throws IOException {
        if (get("ca").isPresent() || flag("unverified", false)) {
            return;
        }
        Optional<String> host = remoteHost();
        if (host.isPresent()) {
            throw JobFailed.refusal(
                    "The database server %s is on another machine, and nothing verifies it. In %s, name its CA file as 'ca', or accept the risk with 'unverified = yes'"
                            .formatted(host.get(), file));
        }
    }

    /** Returns the server's host, unless that is this machine. A list of hosts, as PostgreSQL takes it, counts as another. */
    Optional<String> remoteHost() throws IOException {
        Optional<String> host = get("host").filter(name -> !name.startsWith("/"));
        return host.isEmpty() || isThisMachine(host.get()) ? Optional.empty() : host;
    }

    static boolean isThisMachine(String host) throws IOException {
        try {
            for (InetAddress address : InetAddress.getAllByName(host)) {
                if (!address.isLoopbackAddress() && NetworkInterface.getByInetAddress(address) == null) {
                    return false;
                }
            }
            return true;
        } catch (UnknownHostException _) {
            return false;
        }
    }

    /** Returns the settings file, which may not exist. */
    Path file() {
        return file;
    }

    Optional<String> get(String key) {
        return Optional.ofNullable(settings.get(key));
    }

    /** Returns a database program that runs as {@code run-as}, or else as {@code defaultUser} if the agent is root. */
    ExternalProgram program(String name, String defaultUser) {
        return program(ExternalProgram.of(name), defaultUser);
    }

    ExternalProgram program(ExternalProgram program, String defaultUser) {
        return program.wrappedIn(wrapperCommand)
                .withEnv(
                        "PATH",
                        get("programs").map(folder -> folder + ":").orElse("") + ExternalProgram.DEFAULT_SEARCH_PATH)
                .runAs(get("run-as").orElse(userIfRoot(defaultUser)));
    }

    /** Returns the user if the agent is root and can switch to it; otherwise an empty string. */
    static String userIfRoot(String user) {
        return System.getProperty("user.name").equals("root") ? user : "";
    }
}
