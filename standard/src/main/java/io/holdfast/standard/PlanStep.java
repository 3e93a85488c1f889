package io.holdfast.standard;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A step of a recovery plan. Each hook is a program in the folder {@code hooks} of every client's agent.
 *
 * @param members what it brings up to date
 * @param options what the restores of some sources get besides
 * @param prepare the hook that runs before the restores, as to start the server of a dump
 * @param start the hook that starts the application
 * @param check what shows that the application runs, as {@link Check#parse} reads it
 * @param stop the hook that stops all writing before the last backup
 * @param shutdown the hook that stops, after the last backup, a database server which that backup needs
 * @param timeout how long each hook and the check may take
 */
public record PlanStep(
        String name,
        List<Member> members,
        List<RestoreOptions> options,
        Optional<String> prepare,
        Optional<String> start,
        Optional<String> check,
        Optional<String> stop,
        Optional<String> shutdown,
        Duration timeout) {
    public static final String MEMBERS_KEY = "restore";
    private static final String OPTIONS_KEY = "options";

    /** The keys whose values are lists. */
    public static final List<String> LIST_KEYS = List.of(MEMBERS_KEY, OPTIONS_KEY);

    /** The keys of a step, in display order. */
    public static final List<String> KEYS =
            List.of("name", MEMBERS_KEY, OPTIONS_KEY, "prepare", "start", "check", "stop", "shutdown", "timeout");

    public static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(5);
    private static final Duration MAX_TIMEOUT = Duration.ofDays(1);

    /** A client with all of its sources, or with one. */
    public record Member(String client, Optional<String> source) {
        /** Reads {@code CLIENT} or {@code CLIENT:SOURCE}. */
        public static Member parse(String text) {
            String[] parts = text.strip().split(":", 2);
            if (parts[0].isEmpty() || (parts.length == 2 && !parts[1].startsWith("/") && !Source.isNamed(parts[1]))) {
                throw new FormatException(MEMBERS_KEY, text, "CLIENT, CLIENT:/PATH or CLIENT:METHOD://NAME");
            }
            return new Member(
                    parts[0],
                    parts.length == 1 ? Optional.empty() : Optional.of(parts[1].replaceFirst("(?<=[^/])/+$", "")));
        }

        @Override
        public String toString() {
            return client + source.map(text -> ":" + text).orElse("");
        }
    }

    /** What an agent waits for. */
    public sealed interface Check {
        /** A TCP port accepts connections. */
        record Port(Endpoint endpoint) implements Check {}

        /** A URL answers with a status below 400. */
        record Url(String text) implements Check {}

        /** A hook exits with 0. */
        record Hook(String name) implements Check {}

        /** Reads {@code PORT}, {@code HOST:PORT}, an HTTP or HTTPS URL, or the name of a hook. */
        static Check parse(String text) {
            try {
                if (text.matches("(?i)https?://[\\w.:\\[\\]-]+([/?][\\w.~:/?@!$&'()*+,;=%-]*)?")) {
                    return new Url(text);
                }
                if (text.matches("([^/]*:)?\\d+")) {
                    return new Port(Endpoint.parse(text.contains(":") ? text : "localhost:" + text));
                }
                BackupRules.requireProgram(text);
                return new Hook(text);
            } catch (FormatException e) {
                throw new FormatException(
                        "check", text, "a port, HOST:PORT, an http(s) URL without a password, or the name of a hook");
            }
        }
    }

    public PlanStep {
        ResourceInfo.requireText("step name", name);
        members = List.copyOf(members);
        options = List.copyOf(options);
        if (members.isEmpty()) {
            throw new FormatException("step", name, "'" + MEMBERS_KEY + "' with a client or a source");
        }
        List.of(prepare, start, stop, shutdown).forEach(hook -> hook.ifPresent(BackupRules::requireProgram));
        var _ = check.map(Check::parse);
        if (timeout.toSeconds() < 1 || timeout.compareTo(MAX_TIMEOUT) > 0) {
            throw new FormatException("timeout", TimeSpan.of(timeout), "1s to 1d");
        }
    }

    /** A step without hooks and without a check. */
    public static PlanStep of(String name, List<Member> members) {
        return new PlanStep(
                name,
                members,
                List.of(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                DEFAULT_TIMEOUT);
    }

    /** The names of all of its hooks. */
    public List<String> hooks() {
        return Stream.of(prepare, start, check.filter(text -> Check.parse(text) instanceof Check.Hook), stop, shutdown)
                .flatMap(Optional::stream)
                .toList();
    }

    /** Reads a JSON object with the {@link #KEYS}. */
    public static PlanStep parse(String text) {
        JsonView json = Json.parse(text).view();
        json.requireOnly(KEYS);
        return new PlanStep(
                json.string("name"),
                json.list(MEMBERS_KEY).stream()
                        .map(JsonView::string)
                        .map(Member::parse)
                        .toList(),
                json.has(OPTIONS_KEY)
                        ? json.list(OPTIONS_KEY).stream()
                                .map(JsonView::string)
                                .map(RestoreOptions::parse)
                                .toList()
                        : List.of(),
                json.optional("prepare").map(JsonView::string),
                json.optional("start").map(JsonView::string),
                json.optional("check").map(JsonView::string),
                json.optional("stop").map(JsonView::string),
                json.optional("shutdown").map(JsonView::string),
                json.optional("timeout")
                        .map(JsonView::string)
                        .map(TimeSpan::parse)
                        .orElse(DEFAULT_TIMEOUT));
    }

    /** Returns the stored form, which has one line. */
    public String toJson() {
        SortedMap<String, Json> fields = new TreeMap<>();
        fields.put("name", Json.of(name));
        fields.put(
                MEMBERS_KEY, Json.strings(members.stream().map(Member::toString).toList()));
        if (!options.isEmpty()) {
            fields.put(
                    OPTIONS_KEY,
                    Json.strings(options.stream().map(RestoreOptions::toString).toList()));
        }
        prepare.ifPresent(text -> fields.put("prepare", Json.of(text)));
        start.ifPresent(text -> fields.put("start", Json.of(text)));
        check.ifPresent(text -> fields.put("check", Json.of(text)));
        stop.ifPresent(text -> fields.put("stop", Json.of(text)));
        shutdown.ifPresent(text -> fields.put("shutdown", Json.of(text)));
        if (!timeout.equals(DEFAULT_TIMEOUT)) {
            fields.put("timeout", Json.of(TimeSpan.of(timeout)));
        }
        return new Json.Obj(fields).print().replaceAll("\n *", "");
    }
}
