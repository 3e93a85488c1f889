package io.holdfast.node.cli;

import com.fasterxml.jackson.core.JacksonException;
import com.google.common.base.Throwables;
import io.holdfast.common.ErrorText;
import io.holdfast.common.InputFiles;
import io.holdfast.common.TerminalEscaper;
import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.common.config.ConfigException;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ErrorView;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.Verbose;
import io.holdfast.node.client.ApiJson;
import io.holdfast.standard.FormatException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;

/** Prints why a command has failed, and chooses its exit code. */
record CommandErrorPrinter(PrintWriter out, PrintWriter err, boolean json) {
    int handleUsageError(CommandLine.ParameterException thrown, String... arguments) {
        CommandLine.ParameterException e = preferUnknownOption(thrown, arguments);
        CommandLine command = e.getCommandLine();
        String name = command.getCommandSpec().qualifiedName();
        if (command.getSubcommands().isEmpty() || e instanceof CommandLine.UnmatchedArgumentException) {
            printError(new ErrorView(
                    "usage",
                    ApiException.Kind.USAGE,
                    describeUsageError(e, name),
                    "See: " + name + " --help",
                    null,
                    null));
        } else {
            err.println(name + ": " + e.getMessage());
            command.usage(err);
        }
        return ExitCode.USAGE;
    }

    /** Reports an unknown option in place of a missing one, since it is often a typo of that option. */
    private static CommandLine.ParameterException preferUnknownOption(
            CommandLine.ParameterException e, String... arguments) {
        if (!(e instanceof CommandLine.MissingParameterException)) {
            return e;
        }
        return Stream.of(arguments)
                .takeWhile(word -> !word.equals("--"))
                .map(word -> word.split("=", 2)[0])
                .filter(word -> word.startsWith("--"))
                .filter(word -> e.getCommandLine().getCommandSpec().findOption(word) == null)
                .findFirst()
                .<CommandLine.ParameterException>map(word ->
                        new CommandLine.UnmatchedArgumentException(e.getCommandLine(), new ArrayList<>(List.of(word))))
                .orElse(e);
    }

    /** Describes a usage error, with suggestions for a mistyped option or command. */
    private static String describeUsageError(CommandLine.ParameterException e, String name) {
        if (!(e instanceof CommandLine.UnmatchedArgumentException unmatched)
                || unmatched.getUnmatched().isEmpty()) {
            return name + ": " + e.getMessage();
        }
        String word = unmatched.getUnmatched().get(0);
        boolean group = !e.getCommandLine().getSubcommands().isEmpty();
        String what = word.startsWith("-")
                ? "Command " + name + " has no option " + word + "."
                : group
                        ? "There is no command " + name + " " + word + "."
                        : "Command " + name + " takes no '" + word + "' here.";
        // For a stray argument, picocli's suggestions are unrelated.
        List<String> like = word.startsWith("-") || group
                ? unmatched.getSuggestions().stream()
                        .map(s -> s.split("[=, ]", 2)[0])
                        .filter(s -> s.startsWith("-") == word.startsWith("-"))
                        .distinct()
                        .limit(3)
                        .toList()
                : List.of();
        return what + (like.isEmpty() ? "" : " Did you mean " + String.join(" or ", like) + "?");
    }

    int handleFailure(Exception e) {
        if (Verbose.isOn()) {
            err.print(TerminalEscaper.escape(Throwables.getStackTraceAsString(e).replace("\t", "  ")));
        }
        return switch (e) {
            case ApiException api -> {
                printError(api.view());
                yield switch (api.kind()) {
                    case REFUSED, STALE_EPOCH -> ExitCode.REFUSED;
                    case UNKNOWN -> ExitCode.UNKNOWN;
                    case USAGE -> ExitCode.USAGE;
                    case NOT_FOUND, UNAVAILABLE, FAILED -> ExitCode.FAILED;
                };
            }
            case CliException problem -> {
                ApiException.Kind kind = switch (problem.exitCode()) {
                    case ExitCode.USAGE -> ApiException.Kind.USAGE;
                    case ExitCode.REFUSED -> ApiException.Kind.REFUSED;
                    case ExitCode.UNKNOWN -> ApiException.Kind.UNKNOWN;
                    default -> ApiException.Kind.FAILED;
                };
                printError(new ErrorView(
                        kind.word(), kind, String.valueOf(problem.getMessage()), problem.nextStep(), null, null));
                yield problem.exitCode();
            }
            case ConfigException config -> usage(config.getMessage());
            case FormatException format -> usage(String.valueOf(format.getMessage()));
            case InputFiles.Refused input -> usage(ErrorText.of(input));
            case NoSuchFileException file -> failed("There is no file " + file.getFile() + ".");
            case AccessDeniedException denied -> {
                String why = UnreadableFileExplainer.explain(denied);
                boolean named = UnreadableFileExplainer.explainUnreadable(Path.of(denied.getFile()))
                        .isPresent();
                yield named ? usage(why) : failed(why);
            }
            case IOException io when !(io instanceof JacksonException) -> failed(ErrorText.of(io));
            default -> failed("This is a bug in holdfast: %s. For details, add --verbose.".formatted(ErrorText.of(e)));
        };
    }

    private void printError(ErrorView view) {
        if (json) {
            out.println(ApiJson.pretty(view));
        }
        err.println(TerminalEscaper.escape(view.message()));
        if (!view.next().isEmpty()) {
            err.println(TerminalEscaper.escape(view.next()));
        }
        if (Verbose.isOn() && (view.epoch() != null || view.mode() != null)) {
            err.println("(the node that answered is "
                    + (view.mode() == null ? "" : view.mode() + " ")
                    + (view.epoch() == null ? "" : "in epoch " + view.epoch())
                    + ")");
        }
    }

    private int usage(String message) {
        printError(new ErrorView("usage", ApiException.Kind.USAGE, message, "", null, null));
        return ExitCode.USAGE;
    }

    private int failed(String message) {
        printError(new ErrorView("failed", ApiException.Kind.FAILED, message, "", null, null));
        return ExitCode.FAILED;
    }
}
