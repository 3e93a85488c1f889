package io.holdfast.drill;

import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.drill.process.ProgramLauncher;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/** Sets up a portal, and an owner of both clients, for a cluster that is kept after its drill. */
final class DrillPortalSetup {
    static final String HOST = "127.10.11.86";
    static final int PORT = 8686;

    private static final String PERSON = "ada";
    private static final double START_SECONDS = 180;

    private DrillPortalSetup() {}

    /**
     * Creates and starts the portal.
     *
     * @return the lines that tell the user how to sign in
     */
    static List<String> start(
            DrillWorkspace workspace,
            CliDriver holdfast,
            ProgramLauncher launch,
            Poller waits,
            DrillProgressPrinter screen,
            String passphrase)
            throws DrillFailed, CommandFailed, IOException, InterruptedException {
        screen.phase("a portal, and a data owner");
        String password = UUID.randomUUID().toString().substring(0, 18);
        Path opens = Files.writeString(workspace.resolve("passphrase.txt"), passphrase + "\n");
        Path chosen = Files.writeString(workspace.resolve("password.txt"), password + "\n");
        Path folder = workspace.resolve("portal");
        try {
            holdfast.shown(
                    "portal",
                    "add",
                    "main",
                    "--address",
                    HOST,
                    "--folder",
                    folder.toString(),
                    "--passphrase-file",
                    opens.toString());
            holdfast.shown(
                    "user",
                    "add",
                    PERSON,
                    "--role",
                    "data-owner",
                    "--password-file",
                    chosen.toString(),
                    "--passphrase-file",
                    opens.toString());
            screen.command(launch.portal("portal", folder.resolve("portal.yml"), ""));
            holdfast.shown(
                    "owner",
                    "add",
                    "finance",
                    "--person",
                    PERSON,
                    "--test-folder",
                    Files.createDirectory(workspace.resolve("restore-tests")).toString());
            for (String client : List.of(DrillTopology.CRITICAL, DrillTopology.OTHER)) {
                holdfast.shown("client", "set", client, "--owner", "finance");
            }
            holdfast.shown("owner", "permit", "finance", "--passphrase-file", opens.toString());
        } finally {
            Files.delete(opens);
            Files.delete(chosen);
        }
        waits.await(
                "the portal",
                START_SECONDS,
                DrillPortalSetup::listens,
                up -> up,
                _ -> "it does not listen");
        screen.end();
        return List.of(
                "Its data owners' portal, with a certificate that your browser does not know:",
                "  https://"
                        + HOST
                        + ":"
                        + PORT
                        + "   name: "
                        + PERSON
                        + "   password: "
                        + password);
    }

    private static boolean listens() {
        try (Socket socket = new Socket(InetAddress.ofLiteral(HOST), PORT)) {
            return socket.isConnected();
        } catch (IOException e) {
            return false;
        }
    }
}
