package io.holdfast.agent.database;

import static io.holdfast.agent.database.LineFilterStream.toRaw;

import io.holdfast.agent.database.PgConfig.Kind;
import io.holdfast.agent.database.PgConfigSyntax.Entry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Maps the files of a backup's configuration into this machine's folders, and corrects the paths in them. Writes nothing.
 *
 * <p>A file from anywhere else keeps its path if this machine has it too. Otherwise it goes below {@link #MIRROR_FOLDER}, where its
 * first path can still be read off, so that it gets that back on a machine that has it.
 */
record PgConfigRelocation(PgConfig config, PgConfigFolder target) {
    static final String MIRROR_FOLDER = "holdfast-outside";

    /** Returns the files to have, all within the target's folder or its data folder. Edits the configuration. */
    Map<Path, String> files() throws IOException {
        Map<Path, String> files = new LinkedHashMap<>();
        for (Map.Entry<String, Path> named : config.tlsFiles().entrySet()) {
            placeTlsFile(named.getKey(), named.getValue(), files);
        }
        for (Map.Entry<String, Path> named : config.accessFiles().entrySet()) {
            Path place = placeOf(named.getValue());
            String otherwise = PgConfig.ACCESS_SETTINGS.getOrDefault(named.getKey(), "");
            String value = config.settings().get(named.getKey());
            boolean isRight = value == null
                    ? !target.isOutside() && place.equals(target.path().resolve(otherwise))
                    : value.startsWith("/") && place.equals(PgConfig.resolve(target.main(), value));
            if (!isRight) {
                config.set(named.getKey(), Optional.of(toRaw(place.toString())));
            }
        }
        for (Map.Entry<Path, PgConfig.File> file : config.files().entrySet()) {
            Path place = placeOf(file.getKey());
            if (file.getValue().kind() != Kind.TLS && isWritten(place)) {
                files.put(place, withIncludesCorrected(file.getKey(), file.getValue(), place));
            }
        }
        return files;
    }

    private boolean isWritten(Path place) {
        return place.startsWith(target.path()) || place.startsWith(target.data().path());
    }

    /** A certificate that this machine has may be its own, or a renewed one, so it stays. */
    private void placeTlsFile(String setting, Path original, Map<Path, String> files) throws IOException {
        Path data = target.data().path();
        boolean isInData = original.startsWith(config.data()) && !original.startsWith(mirror());
        Path place = isInData
                ? data.resolve(config.data().relativize(original))
                : inFolders(original).orElse(firstPath(original));
        PgConfig.File stored = config.files().get(original);
        if (stored != null && (isInData || target.read(place).isEmpty())) {
            place = isWritten(place) ? place : mirrored(place);
            files.put(place, stored.text());
        }
        String value = config.settings().get(setting);
        if (value != null && !place.equals(PgConfig.resolve(data.resolve(PgStartGuard.FILE), value))) {
            config.set(setting, Optional.of(toRaw(place.toString())));
        }
    }

    private String withIncludesCorrected(Path original, PgConfig.File file, Path place) throws IOException {
        StringBuilder text = new StringBuilder(file.text());
        for (Entry include : file.includes().reversed()) {
            Path included = placeOf(PgConfig.resolve(original, include.value()));
            if (!included.equals(PgConfig.resolve(place, include.value()))) {
                String name = toRaw(included.toString());
                text.replace(
                        include.start(),
                        include.end(),
                        file.kind() == Kind.ACCESS ? '"' + name + '"' : PgConfigSyntax.quote(name));
            }
        }
        return text.toString();
    }

    /** The place of a file or an included folder. */
    private Path placeOf(Path original) throws IOException {
        Optional<Path> inside = inFolders(original);
        if (inside.isPresent()) {
            return inside.get();
        }
        Path first = firstPath(original);
        Path unit = includedFolderOf(original).orElse(original);
        boolean isHere = !isWritten(first) && Files.exists(firstPath(unit));
        boolean isStored = false;
        for (Map.Entry<Path, PgConfig.File> file : config.files().entrySet()) {
            if (file.getKey().startsWith(unit)) {
                isStored = true;
                isHere = isHere
                        && target.read(firstPath(file.getKey()))
                                .equals(Optional.of(file.getValue().text()));
            }
        }
        return isHere || !isStored && !includedFolders().contains(original) ? first : mirrored(first);
    }

    /** The files of an included folder stay together. */
    private Optional<Path> includedFolderOf(Path file) {
        return Optional.ofNullable(file.getParent()).filter(includedFolders()::contains);
    }

    private Set<Path> includedFolders() {
        Set<Path> folders = new HashSet<>();
        config.files()
                .forEach((path, file) -> file.includes().stream()
                        .filter(Entry::isFolder)
                        .forEach(include -> folders.add(PgConfig.resolve(path, include.value()))));
        return folders;
    }

    /** The folders that the server needs although they may be empty. */
    Set<Path> folders() throws IOException {
        Set<Path> places = new HashSet<>();
        for (Path folder : includedFolders()) {
            places.add(placeOf(folder));
        }
        places.removeIf(place -> !isWritten(place));
        return places;
    }

    private Optional<Path> inFolders(Path original) {
        Path data = target.data().path();
        if (original.equals(config.main())) {
            return Optional.of(target.main());
        }
        if (original.startsWith(mirror())) {
            return Optional.empty();
        }
        boolean isInData = original.startsWith(config.data());
        boolean isBesideMain = original.startsWith(config.folder())
                && (!isInData || config.folder().startsWith(config.data()));
        if (isBesideMain && !original.equals(config.auto())) {
            return Optional.of(target.path().resolve(config.folder().relativize(original)));
        }
        return isInData ? Optional.of(data.resolve(config.data().relativize(original))) : Optional.empty();
    }

    private Path mirror() {
        return config.folder().resolve(MIRROR_FOLDER);
    }

    private Path firstPath(Path original) {
        return original.startsWith(mirror()) ? Path.of("/").resolve(mirror().relativize(original)) : original;
    }

    private Path mirrored(Path first) {
        return target.path().resolve(MIRROR_FOLDER).resolve(Path.of("/").relativize(first));
    }
}
