package io.holdfast.importers.foreign;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import io.holdfast.importers.ForeignBackup;
import io.holdfast.importers.ImportedSources;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Lists the snapshots of a restic repository, through restic 0.14 or later. Takes no lock, so it writes nothing there. */
public final class ResticRepository {
    private ResticRepository() {}

    /** Returns the snapshots, oldest first. {@code environment} is added to the inherited one. */
    public static List<ForeignBackup> list(String repository, Map<String, String> environment) throws IOException {
        return list("restic", repository, environment);
    }

    /** Lists the snapshots with the given restic executable. */
    public static List<ForeignBackup> list(String program, String repository, Map<String, String> environment)
            throws IOException {
        Map<String, String> variables = new HashMap<>(environment);
        if (environment.containsKey("RESTIC_PASSWORD") || environment.containsKey("RESTIC_PASSWORD_FILE")) {
            // Inherited values would override the given password, or conflict with it.
            variables.putIfAbsent("RESTIC_PASSWORD_FILE", "");
            variables.putIfAbsent("RESTIC_PASSWORD_COMMAND", "");
        }
        variables.put("RESTIC_REPOSITORY", repository); // not an argument: a URL may hold a password
        variables.put("RESTIC_REPOSITORY_FILE", "");
        ForeignProgram restic = new ForeignProgram(
                List.of(program, "--no-lock", "--quiet"),
                variables,
                "the restic repository " + repository.replaceFirst("://[^/]*@", "://"),
                "Check its location and password; if they are right, run 'restic check'.");
        ResticTrees trees = new ResticTrees(restic);
        List<ForeignBackup> backups = new ArrayList<>();
        for (JsonNode snapshot : snapshots(restic)) {
            String id = snapshot.path("id").asText();
            String tree = snapshot.path("tree").asText();
            // Copying, tagging and rewriting change the id and record the original; only rewriting
            // changes the tree.
            String origin =
                    "restic/" + snapshot.path("original").asText(id).substring(0, 32) + "-" + tree.substring(0, 16);
            backups.add(new ForeignBackup(
                    origin,
                    id.substring(0, 8),
                    snapshot.path("hostname").asText(),
                    Instant.parse(snapshot.path("time").asText()),
                    sources(restic, snapshot),
                    paths(snapshot),
                    sink -> new ResticSnapshotReader(restic, trees, tree, sink).read(id)));
        }
        backups.sort(Comparator.comparing(ForeignBackup::time));
        return backups;
    }

    /** Returns all snapshots or fails. restic itself omits those that it cannot load, and still succeeds. */
    private static JsonNode snapshots(ForeignProgram restic) throws IOException {
        Set<String> missing;
        try (InputStream ids = restic.start("list", "snapshots")) {
            missing =
                    new TreeSet<>(new String(ids.readAllBytes(), UTF_8).lines().toList());
        }
        JsonNode snapshots = restic.runJson("snapshots", "--json");
        snapshots.forEach(snapshot -> missing.remove(snapshot.path("id").asText()));
        if (!missing.isEmpty()) {
            throw restic.failure("restic cannot load the snapshots " + missing);
        }
        return snapshots;
    }

    private static List<String> paths(JsonNode snapshot) {
        return snapshot.path("paths").valueStream().map(JsonNode::asText).toList();
    }

    /**
     * Returns the recorded paths if they match the tree, or else {@code /}. Recorded paths are absolute, while the tree has
     * them as typed.
     */
    private static List<String> sources(ForeignProgram restic, JsonNode snapshot) throws IOException {
        List<String> unknown = List.of("/");
        List<String> paths = paths(snapshot);
        Set<String> parents = new TreeSet<>();
        for (String path : paths) {
            if (path.equals("/") || !path.startsWith("/") || path.indexOf(ResticSnapshotReader.REPLACEMENT_CHAR) >= 0) {
                return unknown;
            }
            for (int slash = 0; slash >= 0; slash = path.indexOf('/', slash + 1)) {
                parents.add(path.substring(0, Math.max(slash, 1)));
            }
        }
        if (parents.isEmpty() || parents.size() > 500) { // must fit on a command line
            return unknown;
        }
        Set<String> found = new HashSet<>();
        String[] arguments = Stream.concat(
                        Stream.of("ls", "--json", snapshot.path("id").asText()), parents.stream())
                .toArray(String[]::new);
        try (JsonParser lines = restic.startJson(arguments)) {
            while (lines.nextToken() != null) {
                JsonNode node = lines.readValueAsTree();
                found.add(node.path("path").asText("/"));
            }
        }
        List<String> sources = paths.stream().filter(found::remove).toList();
        found.removeAll(parents);
        boolean holdAll =
                found.stream().allMatch(path -> sources.stream().anyMatch(source -> path.startsWith(source + "/")));
        return holdAll && !sources.isEmpty() && ImportedSources.areValidSources(sources) ? sources : unknown;
    }
}
