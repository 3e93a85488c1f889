package io.holdfast.importers.foreign;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The trees of a restic repository. They hold all metadata, but each costs a run of restic, so snapshots share a cache. */
final class ResticTrees {
    private static final int MAX_CACHED_NODES = 50_000;
    private static final Pattern ESCAPE = Pattern.compile("\\\\(x.{2}|u.{4}|U.{8}|.)");

    private final ForeignProgram restic;
    private final Cache<String, JsonNode> cache = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumWeight(MAX_CACHED_NODES)
            .weigher((String _, JsonNode nodes) -> nodes.size())
            .build();

    ResticTrees(ForeignProgram restic) {
        this.restic = restic;
    }

    /** The nodes of a tree in the order of their names, with the fields that {@code find} may lack. */
    JsonNode nodes(String id) throws IOException {
        JsonNode nodes = cache.getIfPresent(id);
        if (nodes == null) {
            nodes = restic.runJson("cat", "blob", id).path("nodes");
            nodes.forEach(node -> ((ObjectNode) node)
                    .retain("name", "subtree", "inode", "device", "linktarget_raw", "extended_attributes"));
            cache.put(id, nodes);
        }
        return nodes;
    }

    /** The name of a node, which restic stores with the escapes of a Go string literal. */
    static String name(JsonNode node) {
        return ESCAPE.matcher(utf8(node.path("name").asText()))
                .replaceAll(match -> Matcher.quoteReplacement(unescape(match.group(1))));
    }

    /** Encodes text as UTF-8, with one char per byte. */
    static String utf8(String text) {
        return new String(text.getBytes(UTF_8), ISO_8859_1);
    }

    private static String unescape(String escape) {
        if (escape.length() == 1) {
            int control = "abtnvfr".indexOf(escape); // ASCII 7 to 13
            return control < 0 ? escape : Character.toString(7 + control);
        }
        String value = Character.toString(Integer.parseInt(escape.substring(1), 16));
        return escape.startsWith("x") ? value : utf8(value);
    }
}
