package io.holdfast.node.cli.methods;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.agent.packages.HookStatement;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.standard.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Refuses the files that no agent could run as a hook. */
final class HookFile {
    private static final String ELF_MAGIC = "\177ELF";

    private HookFile() {}

    /** @throws CliException unless it is a script or a Linux program */
    static HookStatement.File read(Path path) throws IOException {
        if (!Files.isRegularFile(path)) {
            throw refusal(
                    path,
                    Files.exists(path) ? "it is not a file" : "there is no such file",
                    "Name the hook's script or program.");
        }
        if (Files.size(path) > HookStatement.MAX_FILE_BYTES) {
            throw refusal(
                    path,
                    "it is larger than " + (HookStatement.MAX_FILE_BYTES >> 20) + " MiB",
                    "Install the program on the clients, and call it from a script.");
        }
        byte[] bytes = Files.readAllBytes(path);
        String text = new String(bytes, ISO_8859_1);
        if (!text.startsWith(ELF_MAGIC)) {
            if (text.contains("\r\n")) {
                throw refusal(path, "it has Windows line ends (CRLF)", "Save it with LF line ends.");
            }
            if (!text.matches("(?s)#![ \t]*/[^\n\r]+(\n.*)?")) {
                throw refusal(
                        path,
                        "it is neither a script that begins with #! and its interpreter's path, nor a Linux program",
                        "Begin it with a line such as #!/bin/sh, without a byte order mark.");
            }
        }
        return new HookStatement.File(Sha256.hex(bytes), bytes.length);
    }

    private static CliException refusal(Path path, String why, String next) {
        return CliException.usage("Refused " + path + ": " + why + ".", next);
    }
}
