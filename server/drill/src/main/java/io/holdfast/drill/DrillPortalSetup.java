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

    private static final String USER_NAME = "ada";
    private static final double START_TIMEOUT_SECONDS = 180;

    private DrillPortalSetup() {}

    /**
     * Creates and starts the portal.
     *
     * @return the lines that tell the user how to sign in
     */
    static List<String> start(
            DrillWorkspace workspace,
            CliDriver cli,
            ProgramLauncher launcher,
            Poller poller,
            DrillProgressPrinter progress,
            String passphrase)
            throws DrillFailed, CommandFailed, IOException, InterruptedException {
        progress.beginPhase("a portal, and a data owner");
        String password = UUID.randomUUID().toString().substring(0, 18);
        Path passphraseFile = Files.writeString(workspace.resolve("passphrase.txt"), passphrase + "\n");
        Path passwordFile = Files.writeString(workspace.resolve("password.txt"), password + "\n");
        Path folder = workspace.resolve("portal");
        try {
            cli.runEchoed(
                    "portal",
                    "add",
                    "main",
                    "--address",
                    HOST,
                    "--folder",
                    folder.toString(),
                    "--passphrase-file",
                    passphraseFile.toString());
            cli.runEchoed(
                    "user",
                    "add",
                    USER_NAME,
                    "--role",
                    "data-owner",
                    "--password-file",
                    passwordFile.toString(),
                    "--passphrase-file",
                    passphraseFile.toString());
            progress.printCommand(launcher.startPortal("portal", folder.resolve("portal.yml"), ""));
            cli.runEchoed(
                    "owner",
                    "add",
                    "finance",
                    "--person",
                    USER_NAME,
                    "--test-folder",
                    Files.createDirectory(workspace.resolve("restore-tests")).toString());
            for (String client : List.of(DrillTopology.CRITICAL_CLIENT, DrillTopology.OTHER_CLIENT)) {
                cli.runEchoed("client", "set", client, "--owner", "finance");
            }
            cli.runEchoed("owner", "permit", "finance", "--passphrase-file", passphraseFile.toString());
        } finally {
            Files.delete(passphraseFile);
            Files.delete(passwordFile);
        }
        poller.await(
                "the portal",
                START_TIMEOUT_SECONDS,
                DrillPortalSetup::isListening,
                up -> up,
                _ -> "it does not listen");
        progress.endPhase();
        return List.of(
                "Its data owners' portal, with a certificate that your browser does not know:",
                "  https://%s:%s   name: %s   password: %s".formatted(HOST, PORT, USER_NAME, password));
    }

    private static boolean isListening() {
        try (Socket socket = new Socket(InetAddress.ofLiteral(HOST), PORT)) {
            return socket.isConnected();
        } catch (IOException e) {
            return false;
        }
    }
}
