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
    private final JsonView payload;
    private final JsonView joinReply;
    private final CertificateAuthority delegateCa;
    private final EscrowedFiles escrowedFiles;

    public InvitedMemberFolderCreator(JoinClient.Response response, InstantSource clock, SecureRandom random) {
        this.payload = response.payload();
        this.joinReply = response.answer();
        this.delegateCa = CertificateAuthority.of(
                new MemberCredentials(
                        response.root(),
                        Pem.certificates(payload.string("deputy")),
                        EcKeys.privateKey(payload.string("deputyKey"))),
                clock,
                random);
        this.escrowedFiles = new EscrowedFiles(payload.get("files").strings());
    }

    private static Json.Builder basePayload(String id, CertificateAuthority delegateCa, EscrowedFiles escrowedFiles) {
        return Json.object()
                .put("id", id)
                .put("deputy", Pem.text(delegateCa.chain()))
                .put("deputyKey", EcKeys.toBase64(delegateCa.credentials().key()))
                .put("files", Json.strings(escrowedFiles.files()));
    }

    /**
     * Builds the payload of a node's invitation.
     *
     * @param media the device that its storage owns, with that storage's port
     * @param firstStart whether the node has never run, and so has promised no epoch
     */
    public static Json.Builder nodePayload(
            String id,
            CertificateAuthority delegateCa,
            EscrowedFiles escrowedFiles,
            Endpoint media,
            boolean firstStart) {
        return basePayload(id, delegateCa, escrowedFiles)
                .put("media", media.toString())
                .put("first", firstStart);
    }

    /** Builds the payload of an operator's invitation. */
    public static Json.Builder operatorPayload(
            String id, CertificateAuthority delegateCa, EscrowedFiles escrowedFiles, OperatorContext inviter) {
        return basePayload(
                        id,
                        delegateCa,
                        escrowedFiles.neededBy(delegateCa.chain().getFirst()))
                .put(
                        "context",
                        OperatorContext.print(inviter.cluster(), inviter.name(), id, "identity", ".", inviter.nodes()));
    }

    public String memberId() {
        return payload.string("id");
    }

    /** Writes an operator's folder. @return the context's file */
    public Path writeOperatorFolder(Path home) throws IOException {
        OperatorContext given = OperatorContext.parse(payload.string("context"), home.resolve("context.json"));
        return OperatorFolder.writeFiles(
                home,
                given.name(),
                given.nodes(),
                memberId(),
                delegateCa.enrol(
                        PeerIdentity.OPERATOR_ROLE,
                        memberId(),
                        delegateCa.chain().getFirst().getNotBefore().toInstant(),
                        ClusterFolderCreator.MEMBER_VALIDITY,
                        List.of()),
                escrowedFiles);
    }

    /**
     * Writes a node's folder. An existing folder only gets new keys. A node that has run before but lost its folder gets no
     * role: its epoch promise is gone, so it must be readmitted.
     *
     * @param cluster the folder above {@code nodes}
     * @return the path of {@code node.yml}
     */
    public Path writeNodeFolder(Path cluster) throws IOException, ConfigException {
        Path home = ClusterFolderLayout.nodeFolder(cluster, memberId());
        Path file = home.resolve("node.yml");
        NodeCredentialIssuer credentialIssuer = NodeCredentialIssuer.ofDelegate(delegateCa);
        if (Files.exists(file)) {
            NodeConfig existing = NodeConfig.load(file);
            boolean same = existing.node().equals(memberId())
                    && Pem.readCertificates(existing.identity().resolve("ca.pem"))
                            .contains(delegateCa.root());
            if (!same || (payload.bool("first") && Files.exists(existing.data().resolve("raft")))) {
                throw new IOException(
                        "Folder %s belongs to another node, or to an earlier one of this name. Move it away, and run the same command here again"
                                .formatted(home));
            }
            var _ = credentialIssuer.reissue(file);
        } else {
            createNodeFolder(home, credentialIssuer);
        }
        escrowedFiles.save(home);
        return file;
    }

    /**
     * Copies files from a draft, since disks may already be mounted in the folder. {@code node.yml} comes last and marks
     * completion.
     */
    private void createNodeFolder(Path home, NodeCredentialIssuer credentialIssuer) throws IOException {
        Path draft = home.resolve(".joining");
        ClusterFolderLayout.deleteRecursively(draft);
        Endpoint media = Endpoint.parse(payload.string("media"));
        KeyPair clusterKey = new KeyPair(
                EcKeys.publicKey(joinReply.string("clusterPublicKey")),
                EcKeys.privateKey(joinReply.string("clusterKey")));
        Path file = new NodeFolderInitializer(
                        MbrFormat.fromJson(joinReply.get("mbr").value()),
                        clusterKey,
                        memberId(),
                        media.requirePort(),
                        media.host())
                .write(draft, credentialIssuer, Optional.empty());
        if (!payload.bool("first")) {
            Files.delete(draft.resolve("data/role.json"));
        }
        try (Stream<Path> tree = Files.walk(draft)) {
            for (Path source : tree.sorted(Comparator.comparing(file::equals)).toList()) {
                Path to = home.resolve(draft.relativize(source));
                if (Files.isDirectory(source)) {
                    ClusterFolderLayout.createPrivateFolder(to);
                } else {
                    DurableFile.writePrivate(to, Files.readAllBytes(source));
                }
            }
        }
        ClusterFolderLayout.deleteRecursively(draft);
        DurableFile.syncParent(home);
    }
}
