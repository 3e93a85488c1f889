package io.holdfast.standard;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * The file form of the {@link Mbr}. Three lines, each ended by a newline:
 *
 * <pre>{@code
 * {"chunking":{...},...,"holdfastMbr":1,...}      canonical JSON
 * sha256 <64 hexadecimal digits>                   of the first line, without its newline
 * signature <Ed25519|SHA256withECDSA> <base64>     of "holdfast-mbr-1\n" and the first line
 * }</pre>
 *
 * <p>A fourth line may follow, with what a recovery needs: {@code keys <sha256 of the rest> <JSON>}. These keys are
 * encrypted but not signed, because they include the signing key.
 *
 * <p>A file is read whole or not at all: version first, then checksum, signature, canonical form, and
 * then the fields, whose problems are reported together.
 */
public final class MbrFormat {
    /** The version that is written, and the only one that is read. */
    public static final int VERSION = 1;

    private static final String ERROR_SUBJECT = "MBR";
    private static final String VERSION_KEY = "holdfastMbr";
    private static final String CHECKSUM_PREFIX = "sha256 ";
    private static final String SIGNATURE_PREFIX = "signature ";
    private static final String KEYS_LINE_PREFIX = "keys ";
    private static final int MAX_CHARS = 1 << 20;
    private static final byte[] SIGNING_CONTEXT = "holdfast-mbr-1\n".getBytes(StandardCharsets.UTF_8);
    private static final Set<String> TOP_LEVEL_KEYS = Set.of(
            VERSION_KEY,
            "cluster",
            "name",
            "profile",
            "sites",
            "resourceDb",
            "defaultCatalog",
            "methodRepository",
            "epoch",
            "lineage",
            "chunking",
            "revision",
            "leaving");
    private static final Set<String> NODE_KEYS =
            Set.of("id", "host", "restPort", "raftPort", "sitePort", "roles", "formerHosts");
    private static final Set<String> CHUNKING_KEYS = Set.of("minBytes", "averageBytes", "maxBytes", "normalization");

    private MbrFormat() {}

    /**
     * The text of the file, signed with the cluster's key.
     *
     * @param key of the algorithm Ed25519 or EC
     * @throws IllegalArgumentException when the key cannot sign
     */
    public static String print(Mbr mbr, PrivateKey key) {
        String body = toJson(mbr).print();
        String algorithm = signatureAlgorithm(key.getAlgorithm());
        try {
            Signature signer = Signature.getInstance(algorithm);
            signer.initSign(key);
            signer.update(SIGNING_CONTEXT);
            signer.update(body.getBytes(StandardCharsets.UTF_8));
            String signature = Base64.getEncoder().encodeToString(signer.sign());
            return body
                    + "\n"
                    + CHECKSUM_PREFIX
                    + Sha256.hex(body)
                    + "\n"
                    + SIGNATURE_PREFIX
                    + algorithm
                    + " "
                    + signature
                    + "\n";
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException("the cluster key cannot sign an MBR: " + e, e);
        }
    }

    /**
     * Reads a file and checks version, checksum and signature.
     *
     * @throws FormatException with the position, or with every problem of the fields
     */
    public static Mbr parse(String text, PublicKey key) {
        Lines lines = parseLines(text);
        verify(text, lines, key);
        return parseBody(text, lines.body());
    }

    /**
     * Reads a file and checks version and checksum, but not who signed it: for tools that show a file
     * and never act on it.
     *
     * @throws FormatException as {@link #parse}
     */
    public static Mbr parseUnverified(String text) {
        return parseBody(text, parseLines(text).body());
    }

    /** Returns the optional last line of the file, which holds the encrypted recovery keys. */
    public static String keysLine(Json keys) {
        return KEYS_LINE_PREFIX + Sha256.hex(keys.print()) + " " + keys.print() + "\n";
    }

    /** The keys in a file; empty when it has none. @throws FormatException when their line is damaged */
    public static Optional<Json> keys(String text) {
        int from = text.indexOf("\n" + KEYS_LINE_PREFIX) + 1;
        if (from == 0) {
            return Optional.empty();
        }
        Json keys = Json.parse(text.substring(text.indexOf(' ', from + KEYS_LINE_PREFIX.length()) + 1), MAX_CHARS);
        if (!text.substring(from).equals(keysLine(keys))) {
            throw new FormatException(ERROR_SUBJECT, text, from, "keys that fit their sha256");
        }
        return Optional.of(keys);
    }

    private record Lines(String body, String algorithm, String signature, int signatureAt) {}

    private static Lines parseLines(String text) {
        if (text.length() > MAX_CHARS) {
            throw new FormatException(ERROR_SUBJECT, text, MAX_CHARS, "at most 1 Mi characters");
        }
        int bodyTo = text.indexOf('\n');
        int sumTo = bodyTo < 0 ? -1 : text.indexOf('\n', bodyTo + 1);
        int end = sumTo < 0 ? -1 : text.indexOf('\n', sumTo + 1);
        if (end < 0
                || end != text.length() - 1
                        && !(text.startsWith(KEYS_LINE_PREFIX, end + 1)
                                && keys(text).isPresent())) {
            requireSupportedVersion(text, bodyTo < 0 ? text : text.substring(0, bodyTo));
            throw new FormatException(
                    ERROR_SUBJECT, text, end < 0 ? text.length() : end + 1, "three lines: JSON, sha256, signature");
        }
        String body = text.substring(0, bodyTo);
        requireSupportedVersion(text, body);
        if (!text.substring(bodyTo + 1, sumTo).equals(CHECKSUM_PREFIX + Sha256.hex(body))) {
            throw new FormatException(ERROR_SUBJECT, text, bodyTo + 1, "a sha256 line that fits the line above");
        }
        String last = text.substring(sumTo + 1, end);
        int space = last.indexOf(' ', SIGNATURE_PREFIX.length());
        if (!last.startsWith(SIGNATURE_PREFIX) || space < 0) {
            throw new FormatException(ERROR_SUBJECT, text, sumTo + 1, "signature ALGORITHM BASE64");
        }
        return new Lines(body, last.substring(SIGNATURE_PREFIX.length(), space), last.substring(space + 1), sumTo + 1);
    }

    /** Reports an unsupported version as such, rather than as corruption, if the JSON is readable. */
    private static void requireSupportedVersion(String text, String body) {
        Optional<JsonView> version;
        try {
            version = Json.parse(body, MAX_CHARS).optional(VERSION_KEY);
        } catch (FormatException unreadable) {
            return;
        }
        if (version.isPresent() && !version.get().value().equals(Json.of(VERSION))) {
            throw new FormatException(
                    ERROR_SUBJECT,
                    text,
                    Math.max(0, body.indexOf(VERSION_KEY)),
                    "version %s, not %s; upgrade this program to read it"
                            .formatted(VERSION, version.get().value().print()));
        }
    }

    private static void verify(String text, Lines lines, PublicKey key) {
        String algorithm = signatureAlgorithm(key.getAlgorithm());
        if (!algorithm.equals(lines.algorithm())) {
            throw new FormatException(ERROR_SUBJECT, text, lines.signatureAt(), "a signature by " + algorithm);
        }
        boolean good;
        try {
            byte[] signature = Base64.getDecoder().decode(lines.signature());
            Signature verifier = Signature.getInstance(algorithm);
            verifier.initVerify(key);
            verifier.update(SIGNING_CONTEXT);
            verifier.update(lines.body().getBytes(StandardCharsets.UTF_8));
            good = verifier.verify(signature)
                    && Base64.getEncoder().encodeToString(signature).equals(lines.signature());
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            good = false;
        }
        if (!good) {
            throw new FormatException(ERROR_SUBJECT, text, lines.signatureAt(), "a signature by this cluster's key");
        }
    }

    private static String signatureAlgorithm(String keyAlgorithm) {
        return switch (keyAlgorithm) {
            case "Ed25519", "EdDSA" -> "Ed25519";
            case "EC", "ECDSA" -> "SHA256withECDSA";
            default ->
                throw new IllegalArgumentException("an MBR is signed by an Ed25519 or EC key, not " + keyAlgorithm);
        };
    }

    public static Json toJson(Mbr mbr) {
        Json.Builder sites = Json.object();
        mbr.sites()
                .forEach((site, nodes) -> sites.put(
                        site.word(),
                        Json.array(nodes.stream().map(MbrFormat::nodeToJson).toList())));
        Chunking chunking = mbr.chunking();
        Json.Builder fields = Json.object();
        if (mbr.revision() > 1) { // Omitted at revision 1, so that older releases can read the file until the
            // sites change.
            fields.put("revision", mbr.revision());
        }
        mbr.leaving().ifPresent(site -> fields.put("leaving", site.word()));
        return fields.put(VERSION_KEY, VERSION)
                .put("cluster", mbr.cluster())
                .put("name", mbr.name())
                .put("profile", mbr.profile())
                .put("sites", sites.build())
                .put("resourceDb", mbr.resourceDb())
                .put("defaultCatalog", mbr.defaultCatalog())
                .put("methodRepository", mbr.methodRepository())
                .put("epoch", mbr.epoch().toString())
                .put("lineage", mbr.lineage())
                .put(
                        "chunking",
                        Json.object()
                                .put("minBytes", chunking.minBytes())
                                .put("averageBytes", chunking.averageBytes())
                                .put("maxBytes", chunking.maxBytes())
                                .put("normalization", chunking.normalization())
                                .build())
                .build();
    }

    private static Json nodeToJson(NodeAddress node) {
        Json.Builder fields = Json.object();
        if (!node.formerHosts().isEmpty()) {
            fields.put("formerHosts", Json.strings(node.formerHosts()));
        }
        return fields.put("id", node.id())
                .put("host", node.host())
                .put("restPort", node.restPort())
                .put("raftPort", node.raftPort())
                .put("sitePort", node.sitePort())
                .put("roles", Json.strings(new TreeSet<>(node.roles())))
                .build();
    }

    private static Mbr parseBody(String text, String body) {
        Json json = Json.parse(body, MAX_CHARS);
        if (!json.print().equals(body)) {
            throw new FormatException(ERROR_SUBJECT, text, "canonical JSON: sorted keys and no white space");
        }
        return fromJson(json);
    }

    /**
     * Parses the JSON fields.
     *
     * @throws FormatException listing every problem with its key path
     */
    public static Mbr fromJson(Json json) {
        JsonView view = json.view();
        Problems problems = new Problems(ERROR_SUBJECT, "(fields)");
        problems.attempt(() -> checkKeysAndVersion(view));
        var cluster = problems.attempt(() -> view.uuid("cluster"));
        var name = problems.attempt(() -> view.string("name"));
        var profile = problems.attempt(() -> view.string("profile"));
        var resourceDb = problems.attempt(() -> view.string("resourceDb"));
        var defaultCatalog = problems.attempt(() -> view.string("defaultCatalog"));
        var methodRepository = problems.attempt(() -> view.string("methodRepository"));
        var epoch = problems.attempt(() -> readWithPath(view.get("epoch"), Epoch::parse));
        var lineage = problems.attempt(() -> view.uuid("lineage"));
        var chunking = problems.attempt(() -> parseChunking(view.get("chunking")));
        var revision = problems.attempt(
                () -> view.optional("revision").map(JsonView::longValue).orElse(1L));
        var leaving = problems.attempt(() -> view.optional("leaving").map(v -> readWithPath(v, Site::ofWord)));
        Map<Site, List<NodeAddress>> sites = new EnumMap<>(Site.class);
        problems.attempt(() -> view.get("sites").entries())
                .orElse(Map.of())
                .forEach((word, nodes) -> parseSite(problems, sites, word, nodes));
        problems.throwIfAny();
        return new Mbr(
                cluster.orElseThrow(),
                name.orElseThrow(),
                profile.orElseThrow(),
                sites,
                resourceDb.orElseThrow(),
                defaultCatalog.orElseThrow(),
                methodRepository.orElseThrow(),
                epoch.orElseThrow(),
                lineage.orElseThrow(),
                chunking.orElseThrow(),
                revision.orElseThrow(),
                leaving.orElseThrow());
    }

    private static JsonView checkKeysAndVersion(JsonView view) {
        view.requireOnly(TOP_LEVEL_KEYS);
        JsonView version = view.get(VERSION_KEY);
        if (version.longValue() != VERSION) {
            throw version.refuse("version " + VERSION);
        }
        return version;
    }

    private static void parseSite(Problems problems, Map<Site, List<NodeAddress>> sites, String word, JsonView view) {
        Optional<Site> site = problems.attempt(() -> Site.ofWord(word));
        List<NodeAddress> nodes = new ArrayList<>();
        for (JsonView node : problems.attempt(view::list).orElse(List.of())) {
            problems.attempt(() -> parseNode(node)).ifPresent(nodes::add);
        }
        site.ifPresent(s -> sites.put(s, nodes));
    }

    private static NodeAddress parseNode(JsonView view) {
        view.requireOnly(NODE_KEYS);
        Set<String> roles = new TreeSet<>();
        view.list("roles").forEach(role -> roles.add(role.string()));
        String id = view.string("id");
        String host = view.string("host");
        int rest = view.intValue("restPort");
        int raft = view.intValue("raftPort");
        int site = view.intValue("sitePort");
        List<String> former = view.optional("formerHosts").map(JsonView::list).orElse(List.of()).stream()
                .map(JsonView::string)
                .toList();
        return readWithPath(view, all -> new NodeAddress(id, host, rest, raft, site, roles, former));
    }

    private static Chunking parseChunking(JsonView view) {
        view.requireOnly(CHUNKING_KEYS);
        int min = view.intValue("minBytes");
        int average = view.intValue("averageBytes");
        int max = view.intValue("maxBytes");
        int normalization = view.intValue("normalization");
        return readWithPath(view, all -> new Chunking(min, average, max, normalization));
    }

    /** Applies {@code reader} to the value, adding the key path to any error. */
    private static <T> T readWithPath(JsonView view, Function<String, T> reader) {
        try {
            return reader.apply(view.value() instanceof Json.Str(String text) ? text : "");
        } catch (FormatException e) {
            throw view.refuse(e.expected() + ", not '" + e.text() + "'");
        }
    }
}
