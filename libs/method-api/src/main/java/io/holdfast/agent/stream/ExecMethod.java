package io.holdfast.agent.stream;

import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Identifier.Param.KeyValue;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The method for anything that a program can write and read back: {@code exec://NAME} or {@code exec://NAME/WHAT}. The folder
 * {@code exec/NAME} of the agent is the allow-list, and a job order carries no command:
 *
 * <table>
 * <caption>What is in that folder</caption>
 * <tr><td>{@code backup}</td><td>writes the data to stdout</td></tr>
 * <tr><td>{@code restore}</td><td>reads it from stdin</td></tr>
 * <tr><td>{@code restore-foreign}</td><td>the same for another client's piece, which is untrusted</td></tr>
 * <tr><td>{@code parameters}</td><td>the parameters that an identifier may have, one a line; they become arguments</td></tr>
 * </table>
 *
 * @param name {@code exec}; or that of one folder, as {@code rman}, and then the location is WHAT alone
 * @param home the agent's folder
 */
public record ExecMethod(String name, String version, Path home) implements StreamMethod {
    private static final String STREAM_NAME = "stream";

    /** Excludes shell metacharacters, and a leading dash that would look like an option. */
    private static final Pattern LOCATION_PATTERN = Pattern.compile("(\\w[\\w.-]{0,99})(?:/(\\w[\\w.-]{0,127}))?");

    @Override
    public Parameters sourceParameters() {
        return Parameters.ANY;
    }

    @Override
    public Parameters targetParameters() {
        return Parameters.ANY;
    }

    @Override
    public Dumper dump(Identifier input) {
        Matcher location = parseLocation(input);
        return dump -> {
            ExternalProgram program = program(input, location, "backup")
                    .withEnv("HOLDFAST_JOB", dump.job().toString());
            if (dump.add(STREAM_NAME, program) == 0 && !dump.isUndoCopy()) {
                throw new JobFailed(location.group(1) + "/backup has written nothing");
            }
        };
    }

    @Override
    public Loader load(Identifier output) {
        Matcher location = parseLocation(output);
        return stored -> {
            String role = stored.isUntrusted() ? "restore-foreign" : "restore";
            if (stored.isUntrusted()) {
                requireProgram(stored, location.group(1), role);
            }
            long bytes = stored.size(STREAM_NAME);
            ExternalProgram program = program(output, location, role)
                    .withEnv("HOLDFAST_JOB", stored.job().toString())
                    .withEnv("HOLDFAST_BYTES", Long.toString(bytes))
                    .withEnv("HOLDFAST_OVERWRITE", Boolean.toString(stored.overwrite()));
            if (stored.overwrite()) {
                if (stored.dryRun() && stored.isUndoable()) {
                    var _ = program(output, location, "backup"); // the real restore meets this in its undo copy
                }
                stored.requireSaved(); // only the program knows whether its target has data
            }
            if (!stored.dryRun()) {
                stored.pipeTo(STREAM_NAME, program);
            }
            return "%s/%s %s %d bytes"
                    .formatted(location.group(1), role, stored.dryRun() ? "would be given" : "has read", bytes);
        };
    }

    private void requireProgram(StoredDump stored, String folder, String role) throws IOException {
        try {
            var _ = AgentAllowListFiles.program(home, folder, role);
        } catch (JobFailed e) {
            throw stored.untrustedRefusal(String.valueOf(e.getMessage()));
        }
    }

    private Matcher parseLocation(Identifier identifier) {
        Matcher location = LOCATION_PATTERN.matcher((name.equals("exec") ? "" : name + "/") + identifier.location());
        if (!location.matches()) {
            throw RpcErrors.refused(
                    "Refused " + identifier + ": its location is not a plain name",
                    "Write exec://NAME, exec://NAME/WHAT or rman://WHAT, of letters, digits, '_', '.' and '-'");
        }
        return location;
    }

    private ExternalProgram program(Identifier identifier, Matcher location, String role) throws IOException {
        ExternalProgram program = AgentAllowListFiles.program(home, location.group(1), role);
        Path list = home.resolve("exec").resolve(location.group(1)).resolve("parameters");
        List<String> allowed = AgentAllowListFiles.lines(list, list);
        Parameters genericParameters = StreamMethod.restoreParameters(List.of(), List.of());
        for (Identifier.Param param :
                identifier.params().subList(1, identifier.params().size())) {
            String word = param instanceof KeyValue(String key, String value) ? key + ":" + value : param.value();
            if (identifier.method().equals("WRITE") && genericParameters.takes(param)) {
                continue;
            }
            if (!allowed.contains(word)) {
                throw new JobFailed(
                        "This client does not allow the parameter '%s'. To allow it, write it as a line into %s"
                                .formatted(word, list));
            }
            program = program.and(word);
        }
        return program.withEnv("HOLDFAST_WHAT", location.group(2) == null ? "" : location.group(2));
    }
}
