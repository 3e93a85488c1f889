package io.holdfast.agent.database;

import io.holdfast.agent.stream.ExternalProgram;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Chooses among the installed versions of a PostgreSQL program. The one on the path is often the newest, whatever the server is. */
final class PgProgramLocator {
    /** Maps a parent folder to the glob of its per-version folders, for Debian, Red Hat and SUSE. */
    private static final Map<String, String> INSTALL_LOCATIONS =
            Map.of("usr/lib/postgresql", "[1-9]*", "usr", "pgsql-[1-9]*", "usr/lib", "postgresql[1-9]*");

    private PgProgramLocator() {}

    /** Returns the candidates in order of preference: the configured folder, this version, later versions, then the PATH. */
    static List<ExternalProgram> candidates(
            DatabaseConnectionConfig server, String name, PgVersion version, String defaultUser) throws IOException {
        List<ExternalProgram> found = new ArrayList<>();
        List<Path> folders =
                new ArrayList<>(server.get("programs").map(Path::of).stream().toList());
        folders.addAll(installedFolders(Path.of("/"), version));
        for (Path folder : folders) {
            if (Files.isExecutable(folder.resolve(name))) {
                found.add(server.program(name, defaultUser)
                        .withEnv("PATH", folder + ":" + ExternalProgram.DEFAULT_SEARCH_PATH));
            }
        }
        found.add(server.program(name, defaultUser));
        return found;
    }

    /** The best candidate, run as the server's own user. */
    static ExternalProgram best(DatabaseConnectionConfig server, String name, PgVersion version) throws IOException {
        return candidates(server, name, version, PgClientRunner.KIND).getFirst();
    }

    /** The program folders below a root that have this version or a later one, oldest first. */
    static List<Path> installedFolders(Path root, PgVersion version) throws IOException {
        TreeMap<PgVersion, Path> folders = new TreeMap<>();
        for (Map.Entry<String, String> place : INSTALL_LOCATIONS.entrySet()) {
            Path parent = root.resolve(place.getKey());
            if (Files.isDirectory(parent)) {
                try (DirectoryStream<Path> children = Files.newDirectoryStream(parent, place.getValue())) {
                    for (Path child : children) {
                        folders.put(PgVersion.parse(parent.relativize(child).toString()), child.resolve("bin"));
                    }
                }
            }
        }
        return List.copyOf(folders.tailMap(version).values());
    }
}
