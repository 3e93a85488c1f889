package io.holdfast.node.cli.enrolment;

import io.holdfast.common.LogSanitizer;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.join.JoinToken;
import io.holdfast.transport.tls.PeerIdentity;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * The shell command that joins a machine or an operator. The token is passed through the shell builtin {@code echo}, so it
 * never appears in the process list.
 *
 * @param invitation the invitation's name
 * @param where the target machine, for display
 * @param line the command to paste
 * @param token the token in that command, for scripts
 * @param until when the token expires
 */
public record JoinShellSnippet(String invitation, String where, String line, String token, String until) {
    public static final String CSV_HEADER = "invitation,line";

    /** Returns the join command for a machine with Holdfast installed. */
    static String plainCommand(JoinToken token) {
        return "echo '"
                + token.print()
                + "' | "
                + (token.role().equals(PeerIdentity.AGENT_ROLE) ? "holdfast-agent join" : "holdfast join");
    }

    /**
     * Returns the join command for a machine without Holdfast. It pins the script's digest, and the script pins the agent's, so
     * neither the network nor a server controls what runs as root.
     */
    static String downloadingCommand(JoinToken token, String script) {
        return "f=$(mktemp) && { "
                + token.endpoints().stream()
                        .map(endpoint -> "curl -fsSgkm9 --noproxy '*' -o \"$f\" '%s'".formatted(url(token, endpoint)))
                        .collect(Collectors.joining(" || "))
                + " || ! echo 'Line used or expired (410), or port closed. If it has worked here before, all is done."
                + " Else after 410, get a new one: holdfast client enrol NAME'; } && echo \""
                + JoinToken.digest(script)
                + "  $f\" | sha256sum -c >&2 && echo '"
                + token.print()
                + "' | sh \"$f\"";
    }

    /** Returns the script that downloads the archive, verifies its digest and installs it. */
    static String downloadScript(JoinToken token, Path archive, String digest) throws IOException {
        return withInstallScript("join.sh", digest)
                .replace(
                        "{{urls}}",
                        token.endpoints().stream()
                                .map(endpoint -> "'" + url(token, endpoint) + "/agent'")
                                .collect(Collectors.joining(" ")))
                .replace("{{bytes}}", Long.toString(2 * Files.size(archive)));
    }

    /** Writes a self-contained installer: a script with the token, followed by the agent archive. */
    public void writeBootstrap(Path archive, Path file) throws IOException {
        String script = withInstallScript("bootstrap.sh", JoinToken.digest(archive))
                .replace("{{bytes}}", Long.toString(Files.size(archive)))
                .replace("{{until}}", until)
                .replace("{{token}}", token)
                .replace("{{invitation}}", LogSanitizer.of(invitation));
        try (OutputStream out = Files.newOutputStream(file)) {
            out.write(script.getBytes(StandardCharsets.UTF_8));
            Files.copy(archive, out);
        }
    }

    /** Concatenates a script that obtains the archive with the script that installs it. */
    private static String withInstallScript(String scriptName, String digest) throws IOException {
        return (readResource(scriptName) + readResource("install.sh")).replace("{{sha256}}", digest);
    }

    private static String readResource(String name) throws IOException {
        try (InputStream in =
                Objects.requireNonNull(JoinShellSnippet.class.getResourceAsStream("/io/holdfast/node/cli/" + name))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static String url(JoinToken token, Endpoint endpoint) {
        return "https://" + endpoint + "/join/" + token.invitation();
    }

    /** Returns the cells of {@link #CSV_HEADER}. */
    public String csvRow() {
        return invitation + ",\"" + line.replace("\"", "\"\"") + '"';
    }

    /** Returns the command with instructions for the user. */
    public String text() {
        return "Paste this on %s. It is a secret, and works once, until %s:\n\n  %s\n\n".formatted(where, until, line);
    }
}
