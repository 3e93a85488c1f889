package io.holdfast.agent.settings;

import io.holdfast.common.InputFiles;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.TagRule;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Reads {@code settings.json}, which says where a device's settings and its tag are.
 *
 * <pre>
 * {"folder": "/etc/thermostat", "tagFile": "/etc/thermostat-tag", "keep": ["*.key"]}
 * {"urls": {"main": "http://127.0.0.1/api/settings"}, "tagUrl": "http://127.0.0.1/api/info", "tagFields": ["model"]}
 * </pre>
 */
public final class SettingsAdapterFactory {
    static final String FILE_NAME = "settings.json";

    private static final int MAX_BYTES = 1 << 16;
    private static final int MAX_URLS = 8;
    private static final List<String> FOLDER_KEYS = List.of("folder", "keep", "tag", "tagFile");
    private static final List<String> HTTP_KEYS =
            List.of("urls", "verb", "headers", "keep", "tag", "tagFile", "tagUrl", "tagFields");

    private SettingsAdapterFactory() {}

    /** Finds a device's tag. */
    interface Tag {
        String get() throws IOException;
    }

    /**
     * Creates the adapter that a file configures.
     *
     * @throws IOException if the file is missing or invalid
     */
    static SettingsAdapter load(Path file) throws IOException {
        try {
            return parse(readText(file));

        } catch (NoSuchFileException e) {
            // No inline example: nodes turn double quotes in an agent's message into single ones.
            throw new IOException(
                    "There is no %s. Write into it a JSON object with the keys folder (where the settings are) and tag (what kind of device this is); docs/appliances.md has examples"
                            .formatted(file),
                    e);
        } catch (FormatException e) {
            // Its message would quote the file, which may hold a password.
            throw new IOException(file + " is wrong: expected " + e.expected() + errorLocation(e), e);
        }
    }

    private static String errorLocation(FormatException e) {
        return e.text().matches("[A-Za-z.]{1,40}") ? " at " + e.text() : "";
    }

    private static String readText(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return InputFiles.decode(in.readNBytes(MAX_BYTES), file.toString());
        }
    }

    /**
     * Creates the adapter that a JSON text configures, without any I/O.
     *
     * @throws FormatException naming the invalid key
     */
    public static SettingsAdapter parse(String text) {
        JsonView config = Json.parse(text).view();
        if (config.has("folder") == config.has("urls")) {
            throw config.refuse("either 'folder' or 'urls'");
        }
        config.requireOnly(config.has("folder") ? FOLDER_KEYS : HTTP_KEYS);
        if (Stream.of("tag", "tagFile", "tagUrl").filter(config::has).count() != 1) {
            throw config.refuse("one of 'tag', 'tagFile' and 'tagUrl'");
        }
        return config.has("folder") ? folderAdapter(config) : httpAdapter(config);
    }

    private static SettingsAdapter folderAdapter(JsonView config) {
        Path folder = parsePath(config.get("folder"));
        if (folder.getNameCount() < 2) {
            throw config.get("folder").refuse("a folder in another one, as /etc/app: it is replaced as a whole");
        }
        List<String> keep = new ArrayList<>(strings(config, "keep"));
        Optional<Path> tag = config.optional("tagFile")
                .map(SettingsAdapterFactory::parsePath)
                .filter(f -> f.startsWith(folder));
        if (tag.isPresent()) {
            if (!folder.equals(tag.get().getParent())) {
                throw config.get("tagFile").refuse("a file outside the folder, or at its top");
            }
            keep.add(String.valueOf(tag.get().getFileName()));
        }
        return new FolderSettingsAdapter(
                folder, keep.stream().map(name -> new TagRule(name, true, 0)).toList(), tagSource(config));
    }

    private static SettingsAdapter httpAdapter(JsonView config) {
        SortedMap<String, URI> urls = new TreeMap<>();
        config.get("urls").entries().forEach((name, url) -> urls.put(name, parseUrl(url)));
        if (urls.isEmpty() || urls.size() > MAX_URLS) {
            throw config.get("urls").refuse("1 to " + MAX_URLS + " names, each with its URL");
        }
        String verb = config.optional("verb").map(JsonView::string).orElse("PUT");
        if (!List.of("PUT", "POST").contains(verb)) {
            throw config.get("verb").refuse("PUT or POST");
        }
        Map<String, String> headers =
                config.optional("headers").map(JsonView::strings).orElse(Map.of());
        if (!headers.entrySet().stream()
                .allMatch(h -> h.getKey().matches("[\\w-]+") && h.getValue().matches("[ -~]*"))) {
            throw config.get("headers").refuse("names and values of HTTP headers");
        }
        HttpSettingsAdapter.Transport transport = new HttpSettingsAdapter.Transport(verb, headers);
        Tag tag = config.has("tagUrl")
                ? HttpSettingsAdapter.tagAt(transport, parseUrl(config.get("tagUrl")), strings(config, "tagFields"))
                : tagSource(config);
        return new HttpSettingsAdapter(transport, urls, strings(config, "keep"), tag);
    }

    private static Tag tagSource(JsonView config) {
        if (config.has("tag")) {
            String tag = TagRule.requireTag(config.string("tag"));
            return () -> tag;
        }
        Path file = parsePath(config.get("tagFile"));
        return () -> {
            // Tags are public, so a symlink must not trick root into reading a secret file.
            try (InputStream in = Files.newInputStream(file, LinkOption.NOFOLLOW_LINKS)) {
                return InputFiles.readText(in, file.toString())
                        .lines()
                        .findFirst()
                        .orElse("")
                        .strip();
            }
        };
    }

    private static List<String> strings(JsonView config, String key) {
        return config.optional(key).stream()
                .flatMap(list -> list.list().stream())
                .map(JsonView::string)
                .toList();
    }

    private static Path parsePath(JsonView value) {
        try {
            Path path = Path.of(value.string());
            if (path.isAbsolute()) {
                return path.normalize();
            }
        } catch (InvalidPathException e) {
            // Reported below.
        }
        throw value.refuse("an absolute path");
    }

    private static URI parseUrl(JsonView value) {
        try {
            URI url = new URI(value.string());
            if (String.valueOf(url.getScheme()).matches("https?")
                    && url.getHost() != null
                    && url.getUserInfo() == null) {
                return url;
            }
        } catch (URISyntaxException e) {
            // Reported below.
        }
        throw value.refuse("a URL of http or https; a password belongs in 'headers'");
    }
}
