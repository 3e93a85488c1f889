package io.holdfast.node.cli.spi;

import java.util.List;

/** Supplies {@code holdfast} subcommands from another module. Found by {@link java.util.ServiceLoader}. */
public interface CommandProvider {
    /**
     * New picocli command objects ({@code @Command}, implementing {@code Callable<Integer>}, whose
     * result is an exit code as in {@code ExitCode}). A field {@code @Spec CommandSpec} gives access
     * to the writers: {@code spec.commandLine().getOut()}.
     */
    List<Object> commands();
}
