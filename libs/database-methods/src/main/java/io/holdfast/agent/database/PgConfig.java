package io.holdfast.agent.database;

import static io.holdfast.agent.database.LineFilterStream.fromRaw;

import io.holdfast.agent.database.PgConfigSyntax.Entry;
import io.holdfast.agent.piece.JobFailed;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** The files that configure one PostgreSQL server, by absolute path. Edits change only this object. Texts and values are {@linkplain LineFilterStream#toRaw raw}. */
final class PgConfig {
    static final String MAIN_FILE = "postgresql.conf";

    /** The settings that name a file with rules of access, and their defaults beside the main file. */
    static final Map<String, String> ACCESS_SETTINGS =
            new TreeMap<>(Map.of("hba_file", "pg_hba.conf", "ident_file", "pg_ident.conf"));

    /** The settings that name a file for TLS, and their defaults in the data folder. */
    private static final Map<String, String> TLS_SETTINGS = Map.of(
            "ssl_cert_file", "server.crt",
            "ssl_key_file", "server.key",
            "ssl_ca_file", "",
            "ssl_crl_file", "",
            "ssl_dh_params_file", "");

    /** PostgreSQL's own limit. */
    private static final int MAX_DEPTH = 10;

    private static final int MAX_FILES = 1_000;

    enum Kind {
        SETTINGS,
        ACCESS,
        TLS
    }

    record File(Kind kind, String text) {
        List<Entry> includes() {
            return switch (kind) {
                case SETTINGS ->
                    PgConfigSyntax.settings(text).stream()
                            .filter(Entry::isInclude)
                            .toList();
                case ACCESS -> PgConfigSyntax.accessIncludes(text);
                case TLS -> List.of();
            };
        }
    }

    /** The files of a machine or of a backup. */
    interface Reader {
        /** Empty if there is no such file. */
        Optional<String> read(Path file) throws IOException;

        /** Empty if there is no such folder. */
        List<Path> list(Path folder) throws IOException;
    }

    private record Setting(Path file, Entry entry) {}

    private final Path main;
    private final Path data;
    private final Map<String, Path> accessFiles = new TreeMap<>();
    private final Map<Path, File> files = new LinkedHashMap<>();
    private Predicate<Path> isEditable = _ -> true;

    private PgConfig(Path main, Path data) {
        this.main = main;
        this.data = data;
    }

    /**
     * Reads the main file, {@code postgresql.auto.conf} and all that they refer to. Missing files are left out.
     *
     * @param accessFiles by {@link #ACCESS_SETTINGS}, as far as the server has reported them
     */
    static PgConfig read(Reader reader, Path main, Path data, Map<String, Path> accessFiles) throws IOException {
        PgConfig config = new PgConfig(main, data);
        try {
            config.add(reader, main, Kind.SETTINGS);
            config.add(reader, config.auto(), Kind.SETTINGS);
            Map<String, String> settings = config.settings();
            for (String name : ACCESS_SETTINGS.keySet()) {
                Path file = accessFiles.getOrDefault(
                        name, resolve(main, settings.getOrDefault(name, ACCESS_SETTINGS.getOrDefault(name, ""))));
                config.accessFiles.put(name, file);
                config.add(reader, file, Kind.ACCESS);
            }
            for (Path file : config.tlsFiles().values()) {
                config.add(reader, file, Kind.TLS);
            }
        } catch (InvalidPathException e) {
            throw new JobFailed("The configuration " + main + " names a path that is not valid here");
        }
        return config;
    }

    private void add(Reader reader, Path path, Kind kind) throws IOException {
        Optional<String> text = files.containsKey(path) ? Optional.empty() : reader.read(path);
        if (text.isEmpty()) {
            return;
        }
        if (files.size() == MAX_FILES) {
            throw new JobFailed("The configuration %s has more than %d files".formatted(main, MAX_FILES));
        }
        File file = new File(kind, text.get());
        files.put(path, file);
        for (Entry include : file.includes()) {
            Path named = resolve(path, include.value());
            for (Path one : include.isFolder() ? includedOf(named, reader.list(named)) : List.of(named)) {
                add(reader, one, kind);
            }
        }
    }

    /** The path that a file means by a name. */
    static Path resolve(Path file, String name) {
        return file.resolveSibling(fromRaw(name)).normalize();
    }

    private static List<Path> includedOf(Path folder, List<Path> candidates) {
        return candidates.stream()
                .filter(file -> folder.equals(file.getParent())
                        && String.valueOf(file.getFileName()).matches("[^.].*\\.conf"))
                .sorted()
                .toList();
    }

    Path main() {
        return main;
    }

    Path folder() {
        return main.resolveSibling("");
    }

    Path data() {
        return data;
    }

    Path auto() {
        return data.resolve(PgStartGuard.FILE);
    }

    Map<Path, File> files() {
        return new LinkedHashMap<>(files);
    }

    /** By the name of the setting. */
    Map<String, Path> accessFiles() {
        return new TreeMap<>(accessFiles);
    }

    /** The files without which the server does not start, by the name of the setting; none if TLS is off. */
    Map<String, Path> tlsFiles() {
        Map<String, String> settings = settings();
        Map<String, Path> named = new TreeMap<>();
        TLS_SETTINGS.forEach((name, otherwise) -> {
            String value = settings.getOrDefault(name, otherwise);
            if (!value.isEmpty() && PgConfigSyntax.isOn(settings.getOrDefault("ssl", ""))) {
                named.put(name, resolve(auto(), value));
            }
        });
        return named;
    }

    /** The values that take effect. */
    Map<String, String> settings() {
        Map<String, String> values = new TreeMap<>();
        effective().forEach((name, setting) -> values.put(name, setting.entry().value()));
        return values;
    }

    private Map<String, Setting> effective() {
        Map<String, Setting> settings = new HashMap<>();
        collect(main, List.of(), settings);
        collect(auto(), List.of(), settings);
        return settings;
    }

    private void collect(Path path, List<Path> above, Map<String, Setting> settings) {
        if (above.size() > MAX_DEPTH || above.contains(path)) {
            return;
        }
        List<Path> chain = Stream.concat(above.stream(), Stream.of(path)).toList();
        for (Entry entry : PgConfigSyntax.settings(textOf(path))) {
            if (entry.isInclude()) {
                Path named = resolve(path, entry.value());
                (entry.isFolder() ? includedOf(named, List.copyOf(files.keySet())) : List.of(named))
                        .forEach(one -> collect(one, chain, settings));
            } else {
                settings.put(entry.name(), new Setting(path, entry));
            }
        }
    }

    private String textOf(Path path) {
        File file = files.get(path);
        return file == null ? "" : file.text();
    }

    /** From now on, what would change a file outside the data folder goes into {@code postgresql.auto.conf}. */
    void editOnlyDataFolder() {
        isEditable = path -> path.startsWith(data);
    }

    /** Gives a setting a value, in the line that takes effect; or turns its lines into comments, so that it has its default. */
    void set(String name, Optional<String> value) {
        set(name, value, "#");
    }

    /** @param comment goes before each line that is turned off */
    void set(String name, Optional<String> value, String comment) {
        Optional<Setting> present = Optional.ofNullable(effective().get(name));
        if (value.equals(present.map(setting -> setting.entry().value()))) {
            return;
        }
        if (value.isEmpty()) {
            editSettings(text -> {
                StringBuilder edited = new StringBuilder(text);
                PgConfigSyntax.settings(text).reversed().stream()
                        .filter(entry -> entry.name().equals(name))
                        .forEach(entry -> edited.insert(entry.line(), comment));
                return edited.toString();
            });
        } else if (present.isPresent() && isEditable.test(present.get().file())) {
            Entry entry = present.get().entry();
            StringBuilder text = new StringBuilder(textOf(present.get().file()))
                    .replace(entry.start(), entry.end(), PgConfigSyntax.quote(value.get()));
            files.put(present.get().file(), new File(Kind.SETTINGS, text.toString()));
        } else {
            append(present.isPresent() ? auto() : main, name + " = " + PgConfigSyntax.quote(value.get()));
        }
    }

    void append(Path preferred, String line) {
        Path path = isEditable.test(preferred) ? preferred : auto();
        String text = textOf(path);
        files.put(
                path,
                new File(Kind.SETTINGS, text + (text.isEmpty() || text.endsWith("\n") ? "" : "\n") + line + "\n"));
    }

    void editSettings(UnaryOperator<String> edit) {
        files.replaceAll((path, file) -> file.kind() == Kind.SETTINGS && isEditable.test(path)
                ? new File(Kind.SETTINGS, edit.apply(file.text()))
                : file);
    }
}
