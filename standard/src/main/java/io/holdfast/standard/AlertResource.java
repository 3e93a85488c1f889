package io.holdfast.standard;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The typed view of a resource of type {@code alert}: recipients, filters and channel. It holds no secret.
 *
 * @param name unique among alerts
 * @param via the delivery channel
 * @param mail present for mail
 * @param program present for a program: its name in each node's folder {@code data/hooks}
 * @param severity the minimum that is reported
 * @param owner if present, restricts it to this owner's clients
 * @param group if present, restricts it to this group's clients
 * @param gather how long events are batched into one message
 * @param ownersAt the mail domains and URL prefixes to which data owners may have their own alerts sent
 */
public record AlertResource(
        String name,
        Via via,
        Optional<Mail> mail,
        Optional<String> program,
        Severity severity,
        Optional<String> owner,
        Optional<String> group,
        Duration gather,
        List<String> ownersAt) {
    static final List<String> FIELDS = List.of(
            "via",
            "to",
            "from",
            "smtp",
            "tls",
            "user",
            "oauthTokenUrl",
            "oauthClientId",
            "oauthScope",
            "program",
            "severity",
            "owner",
            "group",
            "gather",
            "ownersAt",
            "remind",
            "report",
            "reportAt");
    private static final List<String> MAIL_FIELDS =
            List.of("to", "from", "smtp", "tls", "user", "oauthTokenUrl", "oauthClientId", "oauthScope");
    private static final Pattern MAIL_ADDRESS_PATTERN = Pattern.compile("[\\w.+=&'/-]{1,64}@[A-Za-z0-9.-]{1,253}");
    private static final Pattern DOMAIN = Pattern.compile("[a-z0-9-]+(\\.[a-z0-9-]+)+");

    /** A URL prefix must end with a slash, so that what follows cannot change the host. */
    private static final Pattern URL_PREFIX_PATTERN =
            Pattern.compile("https?://[a-z0-9.-]{1,253}(:\\d{1,5})?/([\\w.~-]+/){0,20}");

    /** Rejects path traversal, whether written as ".." or percent-encoded. */
    private static final Pattern URL_SUFFIX_PATTERN = Pattern.compile(
            "(?![^?]*\\.\\.)[\\w~=:@+,/.-]{1,400}(\\?(?!.*%(?!\\p{XDigit}{2}))[\\w~=&:@+,/.%-]{1,600})?");

    private static final Pattern TOKEN_URL =
            Pattern.compile("https://[A-Za-z0-9.-]{1,253}(:\\d{1,5})?/[\\w.~/?=&-]{0,500}");
    private static final String EXCHANGE_SCOPE = "https://outlook.office365.com/.default";
    private static final int MAX_RECIPIENTS = 50;
    private static final int SMTPS_PORT = 465;

    public AlertResource {
        ownersAt = List.copyOf(ownersAt);
    }

    /** Returns the entry of {@link #ownersAt} that permits a data owner's mail address or URL, if any. */
    public Optional<String> allowing(String to) {
        return ownersAt.stream()
                .filter(place -> place.endsWith("/")
                        ? to.startsWith(place)
                                && URL_SUFFIX_PATTERN
                                        .matcher(to.substring(place.length()))
                                        .matches()
                        : MAIL_ADDRESS_PATTERN.matcher(to).matches()
                                && Letters.lower(to).endsWith("@" + place))
                .findFirst();
    }

    /** The delivery channel. */
    public enum Via {
        MAIL,
        /** Posts Holdfast's own JSON format over HTTP. */
        WEBHOOK,
        SLACK,
        /** Posts to a Microsoft Teams workflow webhook. */
        TEAMS,
        /** Runs a hook program on the node. */
        PROGRAM
    }

    /** The severity of a problem, most severe first. */
    public enum Severity {
        /** Data is currently not protected as required. */
        CRITICAL,
        /** The problem can wait until the next working hours. */
        WARNING
    }

    /** How the connection to the mail server is encrypted. */
    public enum Tls {
        /** Connects in plain text, then requires an upgrade to TLS. */
        STARTTLS,
        /** TLS from the first byte. */
        IMPLICIT,
        /** No encryption, and therefore no login. */
        NONE
    }

    /**
     * SMTP settings.
     *
     * @param to recipient addresses, without display names
     * @param user the login name at the server, if any
     * @param oauth present if the user logs in with an access token instead of a password
     */
    public record Mail(
            List<String> to, String from, Endpoint smtp, Tls tls, Optional<String> user, Optional<OAuth> oauth) {
        public Mail {
            to = List.copyOf(to);
        }

        /** Returns a copy whose only recipient is the given one. */
        public Mail onlyTo(String recipient) {
            return new Mail(List.of(recipient), from, smtp, tls, user, oauth);
        }
    }

    /** The OAuth 2.0 client that gets access tokens for the mail server. The alert's secret is its client secret. */
    public record OAuth(String tokenUrl, String clientId, String scope) {}

    /** Whether sending requires a secret: a password or a webhook URL. */
    public boolean needsSecret() {
        return mail.map(m -> m.user().isPresent()).orElse(via != Via.PROGRAM);
    }

    public static AlertResource of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.ALERT);
        Via via = parseEnum(info, "via", info.required("via"), Via.values());
        for (String key : FIELDS) {
            boolean inapplicable =
                    MAIL_FIELDS.contains(key) ? via != Via.MAIL : key.equals("program") && via != Via.PROGRAM;
            if (inapplicable && info.optional(key).isPresent()) {
                throw new FormatException(
                        "Leave '%s' empty for an alert via %s%s"
                                .formatted(
                                        key,
                                        word(via),
                                        via == Via.MAIL || via == Via.PROGRAM
                                                ? ""
                                                : "; its address goes into the URL (--secret-file)"),
                        "no '" + key + "'");
            }
        }
        Duration gather = info.parse("gather", info.optional("gather").orElse("1m"), TimeSpan::parse);
        if (gather.isZero() || gather.compareTo(Duration.ofHours(1)) > 0) {
            throw info.invalidField("gather", info.required("gather"), 0, "1s to 1h");
        }
        return new AlertResource(
                resource.name(),
                via,
                via == Via.MAIL ? Optional.of(parseMail(info)) : Optional.empty(),
                via == Via.PROGRAM ? Optional.of(parseProgram(info)) : Optional.empty(),
                parseEnum(info, "severity", info.optional("severity").orElse("warning"), Severity.values()),
                info.optional("owner"),
                info.optional("group"),
                gather,
                parseOwnersAt(info, via));
    }

    private static List<String> parseOwnersAt(ResourceInfo info, Via via) {
        List<String> places = info.optional("ownersAt").orElse("").lines().toList();
        for (String place : places) {
            if (!URL_PREFIX_PATTERN.matcher(place).matches()
                    && !(via == Via.MAIL && DOMAIN.matcher(place).matches())) {
                throw info.invalidField(
                        "ownersAt",
                        place,
                        0,
                        "how a URL begins, up to a slash, as in https://hooks.example.org/; or, of an alert via mail, a domain in small letters");
            }
        }
        return places;
    }

    private static String parseProgram(ResourceInfo info) {
        String name = info.required("program");
        try {
            BackupRules.requireProgram(name);
            return name;
        } catch (FormatException e) {
            throw info.invalidField(
                    "program",
                    name,
                    0,
                    "the name of a program in each node's folder data/hooks, not a path or a command");
        }
    }

    private static Mail parseMail(ResourceInfo info) {
        Endpoint smtp = info.parse("smtp", Endpoint::parse);
        int port = smtp.port()
                .orElseThrow(
                        () -> info.invalidField("smtp", smtp.toString(), 0, "HOST:PORT, as in mail.example.org:587"));
        Tls tls = parseEnum(
                info, "tls", info.optional("tls").orElse(port == SMTPS_PORT ? "implicit" : "starttls"), Tls.values());
        if (tls == Tls.NONE && info.optional("user").isPresent()) {
            throw info.invalidField("tls", "none", 0, "starttls or implicit: no password is sent in clear");
        }
        List<String> to = MailAddressParser.split(info.required("to")).stream()
                .map(one -> info.parse("to", one, AlertResource::requireMailAddress))
                .toList();
        if (to.isEmpty() || to.size() > MAX_RECIPIENTS) {
            throw info.invalidField("to", to.size() + " addresses", 0, "at least 1 and at most " + MAX_RECIPIENTS);
        }
        String from = String.join(", ", MailAddressParser.split(info.required("from")));
        return new Mail(
                to,
                info.parse("from", from, AlertResource::requireMailAddress),
                smtp,
                tls,
                info.optional("user"),
                parseOAuth(info));
    }

    private static Optional<OAuth> parseOAuth(ResourceInfo info) {
        if (Stream.of("oauthTokenUrl", "oauthClientId", "oauthScope")
                .allMatch(key -> info.optional(key).isEmpty())) {
            return Optional.empty();
        }
        String url = info.required("oauthTokenUrl");
        if (!TOKEN_URL.matcher(url).matches()) {
            throw info.invalidField("oauthTokenUrl", url, 0, "https://HOST/PATH");
        }
        if (info.optional("user").isEmpty()) {
            throw info.invalidField("user", "", 0, "the mailbox that logs in with OAuth");
        }
        return Optional.of(new OAuth(
                url, info.required("oauthClientId"), info.optional("oauthScope").orElse(EXCHANGE_SCOPE)));
    }

    private static String requireMailAddress(String text) {
        if (!MAIL_ADDRESS_PATTERN.matcher(text).matches()) {
            throw new FormatException(
                    "mail address", text, "an address, as in ops@example.org or Ops <ops@example.org>");
        }
        return text;
    }

    private static <E extends Enum<E>> E parseEnum(ResourceInfo info, String key, String text, E[] all) {
        List<String> words = Arrays.stream(all).map(AlertResource::word).toList();
        if (!words.contains(text)) {
            throw info.invalidField(key, text, 0, "one of " + String.join(", ", words));
        }
        return all[words.indexOf(text)];
    }

    /** Returns the lower-case name of an enum constant, such as {@code slack}. */
    public static String word(Enum<?> choice) {
        return choice.name().toLowerCase(Locale.ROOT);
    }

    /** Validates the resource and returns its stored form. Unset fields stay unset, so TLS keeps following the port. */
    static Resource normalize(Resource resource) {
        AlertResource alert = of(resource);
        var _ = AlertTimes.of(resource);
        Map<String, String> info = new TreeMap<>(resource.info());
        info.replace("gather", TimeSpan.of(alert.gather()));
        alert.mail().ifPresent(mail -> {
            info.put("to", String.join("\n", mail.to()));
            info.put("from", mail.from());
        });
        return ResourceInfo.newResource(resource.id(), resource.type(), resource.name(), info);
    }
}
