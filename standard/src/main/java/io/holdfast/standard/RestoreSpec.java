package io.holdfast.standard;

import io.holdfast.standard.Identifier.Param;
import io.holdfast.standard.Identifier.Param.KeyValue;
import io.holdfast.standard.Identifier.Param.Positional;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What a restore writes, where and how: the typed form of its output identifier. {@link #of} and {@link #toIdentifier} convert
 * between the two. Stored jobs hold the identifier, so its words never change their meaning.
 *
 * @param target a folder, or a named {@link Source} with only its method's own parameters
 * @param from the folder of the backup that maps to the target, relative to the backup's root; empty for the root
 * @param include the paths to restore, relative to the backup's root; empty for everything
 * @param without the wanted sources that the backup lacks
 * @param until logs are replayed up to this moment, or its state is taken
 * @param grant lets the agent read another client's backup
 */
public record RestoreSpec(
        String target,
        Overwrite overwrite,
        String from,
        List<String> include,
        List<String> without,
        Optional<Instant> until,
        Optional<String> grant,
        Set<Flag> flags) {
    /** The phase of a restore with {@link Flag#START} from the moment that its guest runs. */
    public static final String GUEST_RUNNING_PHASE = "guest runs";

    /** The param of the input of a plan's or a warm copy's restore. It names the client's source, which is written to its own place. */
    public static final String SOURCE_PARAM = "of";

    /** The param of the input of a dry run that is a real restore in a test's copy of its machine. It names the test. */
    public static final String ISOLATED_PARAM = "isolated";

    /** The param of the input of a dry run that stands for the restore of a backup which the client's other machine has yet to make. */
    public static final String IN_ADVANCE_PARAM = "in-advance";

    /** The param of the input of a warm update that reads the checkpoint of a running job. It names its PIECE frame. */
    public static final String CHECKPOINT_PARAM = "checkpoint";

    /** The param of the input of a warm update from a continuous backup. It has the second, since 1970, of its data. */
    public static final String AS_OF_PARAM = "as-of";

    private static final String OVERWRITE_KEY = "overwrite";
    private static final String FROM_KEY = "from";
    private static final String INCLUDE_KEY = "include";
    private static final String WITHOUT_KEY = "without";
    private static final String UNTIL_KEY = "until";
    private static final String GRANT_KEY = "grant";
    private static final Set<String> TEXT_KEYS = Set.of(OVERWRITE_KEY, FROM_KEY, INCLUDE_KEY, WITHOUT_KEY, GRANT_KEY);

    /** The options without a value, in the order in which an identifier lists them. */
    public enum Flag {
        /** Only reports what would be done. */
        DRY_RUN,
        /** Files keep the backup's user and group numbers. */
        NUMERIC_OWNERS,
        /** Files lose what would give their users privileges. */
        UNPRIVILEGED,
        /** The target of a restore of files is the path of what is restored, also if that is a file. */
        IN_PLACE,
        /** The operator vouches for a dump from another machine. */
        TRUSTED,
        /** Together with {@link #TRUSTED}, accepts a dump of a client that was revoked since. */
        THOUGH_REVOKED,
        /** Removes from the target what the backup does not have. */
        DELETE,
        /** Updates a warm copy, which stays ready for the next backup. Any other restore hands the copy over. */
        WARM,
        /** Starts the data in isolation and discards it. The target and its warm copy stay as they are. */
        TEST,
        /** Starts the restored guest as early as possible. */
        START,
        /** Refuses to hand over a warm copy of files or of a disk to which somebody else has written. */
        GUARDED,
        /** What the restore replaces or removes is not saved first. Methods never see this word. */
        NO_UNDO;

        /** The flag as an identifier has it, such as {@code dry-run}. */
        public String word() {
            return Letters.lower(name()).replace('_', '-');
        }

        public boolean isIn(Identifier output) {
            return output.has(word());
        }

        public Param param() {
            return new Positional(word());
        }
    }

    public RestoreSpec {
        include = List.copyOf(include);
        without = List.copyOf(without);
        flags = Set.copyOf(flags);
    }

    /**
     * Reads a target as people write it: a folder, or a named source that may have options, as in {@code
     * mariadb://shop?trusted,until:2026-12-19T14:30:00Z}.
     *
     * @throws FormatException if a named source is malformed
     */
    public static RestoreSpec to(String target) {
        return Source.isNamed(target) ? of(Source.parse(target)) : parse(target, List.of());
    }

    /** Reads a restore's output. Of a folder's parameters, it ignores those that are no options of a restore. */
    public static RestoreSpec of(Identifier output) {
        return Source.of(output).map(RestoreSpec::of).orElseGet(() -> parse(output.location(), output.params()));
    }

    /** Reads the output of a restore job. */
    public static RestoreSpec of(Job restore) {
        return of(restore.output());
    }

    private static RestoreSpec of(Source target) {
        List<Param> own =
                target.params().stream().filter(param -> !isOption(param)).toList();
        return parse(new Source(target.method(), target.what(), own).toString(), target.params());
    }

    private static RestoreSpec parse(String target, List<Param> params) {
        return new RestoreSpec(
                target,
                Overwrite.of(params),
                values(params, FROM_KEY).findFirst().orElse(""),
                values(params, INCLUDE_KEY).toList(),
                values(params, WITHOUT_KEY).toList(),
                values(params, UNTIL_KEY)
                        .flatMap(text -> parseTime(text).stream())
                        .findFirst(),
                values(params, GRANT_KEY).findFirst(),
                Set.copyOf(Stream.of(Flag.values())
                        .filter(flag -> params.contains(flag.param()))
                        .toList()));
    }

    private static Stream<String> values(List<Param> params, String key) {
        return params.stream()
                .filter(param -> param instanceof KeyValue pair && pair.key().equals(key))
                .map(Param::value);
    }

    /** An {@code until} that is no time stays with the target, whose method knows it or refuses it. */
    private static boolean isOption(Param param) {
        return switch (param) {
            case KeyValue(String key, String value) ->
                TEXT_KEYS.contains(key)
                        || (key.equals(UNTIL_KEY) && parseTime(value).isPresent());
            case Positional(String word) ->
                word.equals(OVERWRITE_KEY)
                        || Stream.of(Flag.values()).anyMatch(flag -> flag.word().equals(word));
        };
    }

    private static Optional<Instant> parseTime(String text) {
        try {
            return Optional.of(Instant.parse(text));
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }

    /** The output identifier of this restore on an agent; {@link #of} reads it back to an equal value. */
    public Identifier toIdentifier(Endpoint agent) {
        List<Param> params = new ArrayList<>();
        overwrite.param().ifPresent(params::add);
        if (!from.isEmpty()) {
            params.add(new KeyValue(FROM_KEY, from));
        }
        include.forEach(path -> params.add(new KeyValue(INCLUDE_KEY, path)));
        without.forEach(source -> params.add(new KeyValue(WITHOUT_KEY, source)));
        flags.stream().sorted().map(Flag::param).forEach(params::add);
        until.ifPresent(moment -> params.add(new KeyValue(UNTIL_KEY, moment.toString())));
        grant.ifPresent(text -> params.add(new KeyValue(GRANT_KEY, text)));
        if (Source.isNamed(target)) {
            Source named = Source.parse(target);
            params.addAll(0, named.params());
            return new Source(named.method(), named.what(), params).identifier(agent, "WRITE");
        }
        if (Source.of(new Identifier(agent, "WRITE", params, target)).isPresent()) {
            params.addFirst(new Positional(Source.FILES)); // the first flag would name a method
        }
        return new Identifier(agent, "WRITE", params, target);
    }

    /** Returns an output as users see it: without its grant, which is long. */
    public static Identifier withoutGrant(Identifier output) {
        return withParams(
                output,
                output.params().stream()
                        .filter(p -> !(p instanceof KeyValue pair && pair.key().equals(GRANT_KEY))));
    }

    /** Returns an output as a method gets it. A method refuses every word that it does not know. */
    public static Identifier forMethod(Identifier output) {
        return withParams(
                output, withoutGrant(output).params().stream().filter(param -> !param.equals(Flag.NO_UNDO.param())));
    }

    private static Identifier withParams(Identifier old, Stream<Param> params) {
        return old.withParams(params.toList());
    }

    public boolean has(Flag flag) {
        return flags.contains(flag);
    }

    /** Whether the target is a folder, of the client or of another system, and so not restored as a whole. */
    public boolean writesFiles() {
        return !Source.isNamed(target) || Source.parse(target).isTree();
    }

    public RestoreSpec with(Flag flag) {
        Set<Flag> more = EnumSet.of(flag);
        more.addAll(flags);
        return new RestoreSpec(target, overwrite, from, include, without, until, grant, more);
    }

    /** Adds a flag if it is wanted; never removes one. */
    public RestoreSpec with(Flag flag, boolean wanted) {
        return wanted ? with(flag) : this;
    }

    public RestoreSpec withOverwrite(Overwrite mode) {
        return new RestoreSpec(target, mode, from, include, without, until, grant, flags);
    }

    public RestoreSpec withPaths(String folder, List<String> paths) {
        return new RestoreSpec(target, overwrite, folder, paths, without, until, grant, flags);
    }

    public RestoreSpec withMissing(List<String> sources) {
        return new RestoreSpec(target, overwrite, from, include, sources, until, grant, flags);
    }

    public RestoreSpec withUntil(Optional<Instant> moment) {
        return new RestoreSpec(target, overwrite, from, include, without, moment, grant, flags);
    }

    public RestoreSpec withGrant(Optional<String> text) {
        return new RestoreSpec(target, overwrite, from, include, without, until, text, flags);
    }
}
