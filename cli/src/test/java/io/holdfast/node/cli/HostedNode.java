package io.holdfast.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.ResourceView;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.EscrowedFiles;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.node.init.OperatorFolder;
import io.holdfast.node.init.ResourceSeedFile;
import io.holdfast.node.rest.FakeNodeApi;
import io.holdfast.node.rest.PortalSessionResolver;
import io.holdfast.node.rest.RestServer;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;

/** A fake node of a cluster acme behind real TLS, and its operator's folder in memory. */
public final class HostedNode implements AutoCloseable {
    public static final String PASSPHRASE = "correct horse";

    public final FakeNodeApi api = new FakeNodeApi("l1", "ACTIVE", true);
    public final Path context;
    private final FileSystem memory = OperatorFolder.newInMemoryFileSystem(1 << 20);
    private final RestServer server;

    /** Writes {@code cluster} and {@code passphrase} into that folder. */
    public HostedNode(Path temp) throws IOException {
        Path cluster = temp.resolve("cluster");
        Path passphrase = Files.writeString(temp.resolve("passphrase"), PASSPHRASE);
        PrintWriter nowhere = new PrintWriter(new StringWriter());
        assertThat(HoldfastCommand.run(
                        nowhere, nowhere, "init", cluster.toString(), "--name=acme", "--passphrase-file=" + passphrase))
                .isZero();
        server = RestServer.start(
                "127.0.0.1",
                0,
                TlsMaterial.load(cluster.resolve("nodes/l1/identity")),
                api,
                (_, _, _) -> {},
                (_, _) -> {},
                InstantSource.system(),
                PortalSessionResolver.NONE);
        ResourceSeedFile.read(cluster.resolve("resources.json")).forEach(r -> api.resources.add(ResourceView.of(r, 1)));
        OperatorContext first = OperatorContext.read(ClusterFolderLayout.contextFile(cluster));
        TlsMaterial tls = TlsMaterial.load(first.identity());
        context = OperatorFolder.writeFiles(
                memory.getPath("/ada"),
                "acme",
                List.of(new OperatorContext.Node("l1", Site.LOCAL, Endpoint.of("127.0.0.1", server.port()))),
                first.operator(),
                new MemberCredentials(tls.root(), tls.chain(), tls.key()),
                EscrowedFiles.readMemberCa(cluster).withEnrolmentKeys(first.identity()));
    }

    @Override
    public void close() throws IOException {
        server.close();
        memory.close();
    }
}
