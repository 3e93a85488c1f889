package io.holdfast.agent.stream;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.common.InputFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.util.List;

/** The files in which a client's administrator defines what the agent may do. Job orders can only select from them. */
public final class AgentAllowListFiles {
    private AgentAllowListFiles() {}

    /** Whether nobody but root and this process' user may change a file or folder. */
    public static boolean isWriteProtected(Path path) throws IOException {
        PosixFileAttributes file = Files.readAttributes(path, PosixFileAttributes.class);
        return List.of("root", System.getProperty("user.name"))
                        .contains(file.owner().getName())
                && !file.permissions().contains(PosixFilePermission.GROUP_WRITE)
                && !file.permissions().contains(PosixFilePermission.OTHERS_WRITE);
    }

    /** Fails if other users can write the file or any of its parent folders up to {@code top}. */
    public static void requireWriteProtected(Path file, Path top) throws IOException {
        for (Path at = file; at != null && at.startsWith(top); at = at.getParent()) {
            if (!isWriteProtected(at)) {
                throw new JobFailed(
                        "Users other than root and the agent's own user may change %s, so it is not used. Correct its owner, and: chmod go-w %s"
                                .formatted(at, at));
            }
        }
    }

    public static void requireExecutable(Path file) throws JobFailed {
        if (!Files.isExecutable(file)) {
            throw new JobFailed("The program %s is not executable. Run: chmod +x %s".formatted(file, file));
        }
    }

    /** Returns the stripped lines of a write-protected file, without blanks and comments; empty if the file is missing. */
    public static List<String> lines(Path file, Path top) throws IOException {
        if (!Files.exists(file)) {
            return List.of();
        }
        requireWriteProtected(file, top);
        return InputFiles.readText(file)
                .lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                .toList();
    }

    /**
     * A program that the administrator has allowed: {@code exec/NAME/ROLE} in the agent's folder.
     *
     * @throws JobFailed when there is none, or others may change it
     */
    public static ExternalProgram program(Path agentFolder, String name, String role) throws IOException {
        Path top = agentFolder.resolve("exec").toAbsolutePath();
        if (name.isEmpty() || name.startsWith(".") || name.contains("/")) {
            throw new JobFailed("'" + name + "' is not the name of a folder in " + top);
        }
        Path folder = top.resolve(name);
        Path file = folder.resolve(role);
        if (!Files.isRegularFile(file)) {
            throw new JobFailed("There is no program %s, so this client does not allow that. To allow it, put one there"
                    .formatted(file));
        }
        requireExecutable(file);
        requireWriteProtected(file, top);
        return ExternalProgram.of(name + "/" + role, List.of(file.toString())).inFolder(folder);
    }
}
