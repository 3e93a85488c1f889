package io.holdfast.node.init;

import io.holdfast.common.DurableFile;
import io.holdfast.common.config.ConfigException;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.MbrFormat;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.join.JoinClient;
import io.holdfast.transport.pki.EcKeys;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.PeerIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Creates a node's or operator's folder from an invitation. The payload holds a delegate of the member CA, with which the new
 * member certifies its self-generated keys. The delegate's key is never written to disk.
 */
public final class InvitedMemberFolderCreator {
    private final JsonView parcel;
    private final JsonView answer;
    private final CertificateAuthority deputy;
    private final EscrowedFiles escrowed;

    public InvitedMemberFolderCreator(
            JoinClient.Response welcome, InstantSource clock, SecureRandom random) {
        this.parcel = welcome.parcel();
        this.answer = welcome.answer();
        this.deputy =
                CertificateAuthority.of(
                        new MemberCredentials(
                                welcome.root(),
                                Pem.certificates(parcel.string("deputy")),
                                EcKeys.privateKey(parcel.string("deputyKey"))),
                        clock,
                        random);
        this.escrowed = new EscrowedFiles(parcel.get("files").strings());
    }

    private static Json.Builder parcel(
            String id, CertificateAuthority deputy, EscrowedFiles escrowed) {
        return Json.object()
                .put("id", id)
                .put("deputy", Pem.text(deputy.chain()))
                .put("deputyKey", EcKeys.print(deputy.credentials().key()))
                .put("files", Json.strings(escrowed.files()));
    }

    /**
     * Builds the payload of a node's invitation.
     *
     * @param media the device that its storage owns, with that storage's port
     * @param firstStart whether the node has never run, and so has promised no epoch
     */
    public static Json.Builder forNode(
            String id,
            CertificateAuthority deputy,
            EscrowedFiles escrowed,
            Endpoint media,
            boolean first) {
        return parcel(id, deputy, escrowed).put("media", media.toString()).put("first", first);
    }

    /** Builds the payload of an operator's invitation. */
    public static Json.Builder forOperator(
            String id, CertificateAuthority deputy, EscrowedFiles escrowed, OperatorContext of) {
        return parcel(id, deputy, escrowed.neededBy(deputy.chain().getFirst()))
                .put(
                        "context",
                        OperatorContext.print(
                                of.cluster(), of.name(), id, "identity", ".", of.nodes()));
    }

    public String id() {
        return parcel.string("id");
    }

    /** Writes an operator's folder. @return the context's file */
    public Path operator(Path home) throws IOException {
        OperatorContext given =
                OperatorContext.parse(parcel.string("context"), home.resolve("context.json"));
        return OperatorFolder.fill(
                home,
                given.name(),
                given.nodes(),
                id(),
                deputy.enrol(
                        PeerIdentity.OPERATOR,
                        id(),
                        deputy.chain().getFirst().getNotBefore().toInstant(),
                        ClusterFolderCreator.MEMBER_VALIDITY,
                        List.of()),
                escrowed);
    }

    /**
     * Writes a node's folder. An existing folder only gets new keys. A node that has run before but lost its folder gets no
     * role: its epoch promise is gone, so it must be readmitted.
     *
     * @param cluster the folder above {@code nodes}
     * @return the path of {@code node.yml}
     */
    public Path node(Path cluster) throws IOException, ConfigException {
        Path home = ClusterFolderLayout.node(cluster, id());
        Path file = home.resolve("node.yml");
        NodeCredentialIssuer enrolment = NodeCredentialIssuer.byDeputy(deputy);
        if (Files.exists(file)) {
            NodeConfig there = NodeConfig.load(file);
            boolean same =
                    there.node().equals(id())
                            && Pem.readCertificates(there.identity().resolve("ca.pem"))
                                    .contains(deputy.root());
            if (!same || (parcel.bool("first") && Files.exists(there.data().resolve("raft")))) {
                throw new IOException(
                        "Folder "
                                + home
                                + " belongs to another node, or to an earlier one of this name. Move it away, and run the same command here again");
            }
            var _ = enrolment.again(file);
        } else {
            create(home, enrolment);
        }
        escrowed.save(home);
        return file;
    }

    /**
     * Copies files from a draft, since disks may already be mounted in the folder. {@code node.yml} comes last and marks
     * completion.
     */
    private void create(Path home, NodeCredentialIssuer enrolment) throws IOException {
        Path draft = home.resolve(".joining");
        ClusterFolderLayout.delete(draft);
        Endpoint media = Endpoint.parse(parcel.string("media"));
        KeyPair clusterKey =
                new KeyPair(
                        EcKeys.publicKey(answer.string("clusterPublicKey")),
                        EcKeys.privateKey(answer.string("clusterKey")));
        Path file =
                new NodeFolderInitializer(
                                MbrFormat.fromJson(answer.get("mbr").value()),
                                clusterKey,
                                id(),
                                media.requirePort(),
                                media.host())
                        .write(draft, enrolment, Optional.empty());
        if (!parcel.bool("first")) {
            Files.delete(draft.resolve("data/role.json"));
        }
        try (Stream<Path> tree = Files.walk(draft)) {
            for (Path made : tree.sorted(Comparator.comparing(file::equals)).toList()) {
                Path to = home.resolve(draft.relativize(made));
                if (Files.isDirectory(made)) {
                    ClusterFolderLayout.folder(to);
                } else {
                    DurableFile.writePrivate(to, Files.readAllBytes(made));
                }
            }
        }
        ClusterFolderLayout.delete(draft);
        DurableFile.syncParent(home);
    }
}
