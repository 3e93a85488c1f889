package io.holdfast.node.cli;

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
 * The shell command to paste so that a machine or a person joins. The token is passed through the shell builtin {@code echo}, so it
 * never appears in the process list.
 *
 * @param invitation its name
 * @param where the machine, for display
 * @param line to paste
 * @param token the one in the line, for programs
 * @param until when it expires
 */
record JoinShellSnippet(String invitation, String where, String line, String token, String until) {
    /** For a machine that has the program. */
    static String installed(JoinToken token) {
        return "echo '"
                + token.print()
                + "' | "
                + (token.role().equals(PeerIdentity.AGENT)
                        ? "holdfast-agent join"
                        : "holdfast join");
    }

    /**
     * For a machine that has nothing. The line names the digest of the script, and the script that of the program: neither
     * the network nor a server is trusted with what runs as root.
     */
    static String fetching(JoinToken token, String script) {
        return "f=$(mktemp) && { "
                + token.doors().stream()
                        .map(door ->
                                "curl -fsSgkm9 --noproxy '*' -o \"$f\" '" + url(token, door) + "'")
                        .collect(Collectors.joining(" || "))
                + " || ! echo 'Line used or expired (410), or port closed. If it has worked here before, all is done."
                + " Else after 410, get a new one: holdfast client enrol NAME'; } && echo \""
                + JoinToken.digest(script)
                + "  $f\" | sha256sum -c >&2 && echo '"
                + token.print()
                + "' | sh \"$f\"";
    }

    /** The script that fetches exactly this archive, which has this digest. */
    static String script(JoinToken token, Path archive, String digest) throws IOException {
        return installing("join.sh", digest)
                .replace(
                        "{{urls}}",
                        token.doors().stream()
                                .map(door -> "'" + url(token, door) + "/agent'")
                                .collect(Collectors.joining(" ")))
                .replace("{{bytes}}", Long.toString(2 * Files.size(archive)));
    }

    /** Fills an empty file with a script that has the token, and with the archive that it installs. */
    void writeBootstrap(Path archive, Path file) throws IOException {
        String script =
                installing("bootstrap.sh", JoinToken.digest(archive))
                        .replace("{{bytes}}", Long.toString(Files.size(archive)))
                        .replace("{{until}}", until)
                        .replace("{{token}}", token)
                        .replace("{{invitation}}", LogSanitizer.of(invitation));
        try (OutputStream out = Files.newOutputStream(file)) {
            out.write(script.getBytes(StandardCharsets.UTF_8));
            Files.copy(archive, out);
        }
    }

    /** A script that obtains the archive, and then the one that installs it. */
    private static String installing(String obtains, String digest) throws IOException {
        return (resource(obtains) + resource("install.sh")).replace("{{sha256}}", digest);
    }

    private static String resource(String name) throws IOException {
        try (InputStream in =
                Objects.requireNonNull(JoinShellSnippet.class.getResourceAsStream(name))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static String url(JoinToken token, Endpoint door) {
        return "https://" + door + "/join/" + token.invitation();
    }

    /** For display. */
    String text() {
        return "Paste this on "
                + where
                + ". It is a secret, and works once, until "
                + until
                + ":\n\n  "
                + line
                + "\n\n";
    }
}
