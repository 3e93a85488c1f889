package io.holdfast.agent.packages;

import io.holdfast.standard.BackupRules;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.Resource;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * States which file each client has as a hook of this name. A client's stand-in has the same id, and so the same file.
 *
 * <p>A command signs the entries of the clients that it does not change again, and has them from a node, which may show an old
 * statement. Each entry therefore keeps its own date, by which an agent {@linkplain #revives recognises} such an entry.
 *
 * @param clients by the id in their certificates; none when the hook is removed
 */
public record HookStatement(String name, long millis, Map<String, Assignment> clients) implements AdminStatement {
    public static final int MAX_FILE_BYTES = 16 << 20;
    public static final int MAX_CLIENTS = 1000;

    private static final int VERSION_DIGITS = 12;

    /** A hook's content. */
    public record File(String sha256, long bytes) implements PackageFileStore.Content {}

    /** @param millis when an administrator chose this file for the client */
    public record Assignment(File file, long millis) {}

    public HookStatement {
        requireName(name);
        if (clients.size() > MAX_CLIENTS) {
            throw new FormatException("hook " + name, clients.size() + " clients", "at most " + MAX_CLIENTS);
        }
        clients = Collections.unmodifiableMap(new TreeMap<>(clients));
    }

    /** @throws FormatException unless a hook of this name can be delivered */
    public static void requireName(String name) {
        try {
            BackupRules.requireProgram(name);
        } catch (FormatException e) {
            throw new FormatException("hook name", name, "up to 100 letters, digits and ._-, not a path");
        }
        if (name.endsWith(".tmp")) { // an agent would take its statement for an unfinished file
            throw new FormatException("hook name", name, "one that does not end with .tmp");
        }
    }

    /** Returns the statement of a hook that no client has. */
    public static HookStatement none(String name) {
        return new HookStatement(name, 0, Map.of());
    }

    /** Returns the beginning of a digest, by which people tell a hook's versions apart. */
    public static String version(String sha256) {
        return sha256.substring(0, Math.min(VERSION_DIGITS, sha256.length()));
    }

    public Optional<Assignment> assignment(String client) {
        return Optional.ofNullable(clients.get(client));
    }

    public Optional<File> fileFor(String client) {
        return assignment(client).map(Assignment::file);
    }

    public List<File> files() {
        return clients.values().stream().map(Assignment::file).distinct().toList();
    }

    /** Returns a statement dated {@code now}, in which these clients have the file. The others keep theirs. */
    public HookStatement with(File file, Collection<String> chosen, long now) {
        Map<String, Assignment> all = new TreeMap<>(clients);
        chosen.forEach(client -> all.put(client, new Assignment(file, now)));
        return new HookStatement(name, now, all);
    }

    /** Returns a statement dated {@code now}, in which these clients lack the hook. */
    public HookStatement without(Collection<String> chosen, long now) {
        Map<String, Assignment> all = new TreeMap<>(clients);
        chosen.forEach(all::remove);
        return new HookStatement(name, now, all);
    }

    /** Whether this would give a client a file that was chosen before the {@code known} statement replaced or removed it. */
    public boolean revives(HookStatement known, String client) {
        return !fileFor(client).equals(known.fileFor(client))
                && assignment(client)
                        .filter(own -> own.millis() <= known.millis)
                        .isPresent();
    }

    static HookStatement of(JsonView json) {
        json.requireOnly(List.of("hook", "millis", "files"));
        Map<String, Assignment> clients = new TreeMap<>();
        for (JsonView entry : json.list("files")) {
            entry.requireOnly(List.of("sha256", "bytes", "clients"));
            File file = new File(entry.string("sha256"), entry.longValue("bytes"));
            if (!file.sha256().matches(PackageFileStore.DIGEST_PATTERN)) {
                throw entry.get("sha256").refuse("64 hex digits");
            }
            if (file.bytes() < 1 || file.bytes() > MAX_FILE_BYTES) {
                throw entry.get("bytes").refuse("1 to " + MAX_FILE_BYTES);
            }
            entry.get("clients").entries().forEach((client, since) -> {
                if (clients.put(client, new Assignment(file, since.longValue())) != null) {
                    throw since.refuse("one file for each client");
                }
            });
        }
        return new HookStatement(json.string("hook"), json.longValue("millis"), clients);
    }

    @Override
    public Resource.Type type() {
        return Resource.Type.HOOK;
    }

    @Override
    public Json json() {
        return Json.object()
                .put("hook", name)
                .put("millis", millis)
                .put("files", new Json.Arr(files().stream().map(this::json).toList()))
                .build();
    }

    private Json json(File file) {
        var ids = Json.object();
        clientsWith(file)
                .forEach(client -> ids.put(client.getKey(), client.getValue().millis()));
        return Json.object()
                .put("sha256", file.sha256())
                .put("bytes", file.bytes())
                .put("clients", ids.build())
                .build();
    }

    private List<Map.Entry<String, Assignment>> clientsWith(File file) {
        return clients.entrySet().stream()
                .filter(client -> client.getValue().file().equals(file))
                .toList();
    }

    @Override
    public String summary() {
        return clients.isEmpty()
                ? "removed"
                : files().stream()
                        .map(file -> {
                            int count = clientsWith(file).size();
                            return version(file.sha256()) + " for " + count + (count == 1 ? " client" : " clients");
                        })
                        .collect(Collectors.joining(", "));
    }
}
