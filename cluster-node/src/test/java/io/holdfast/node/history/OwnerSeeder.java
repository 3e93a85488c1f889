package io.holdfast.node.history;

import io.holdfast.catalog.BackupHistoryStore;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.client.Identity;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.SealingKey;
import io.holdfast.node.init.UserAccount;
import io.holdfast.node.service.SignedVerdicts;
import io.holdfast.node.state.OwnerPortalData;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.OwnerResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Rights;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.tls.PeerIdentity;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * What {@code ops/bench/portal} needs beside a {@link HistorySeeder}: for each client an owner, a user with a certificate, settings,
 * an accepted hand-over and a signed verdict; and five years of daily sums in the database of a portal that has run once. The first
 * {@value #OF_FINANCE} clients go to the owner finance instead. The database gets no rows of single jobs: no page reads these.
 */
final class OwnerSeeder {
    private static final int OF_FINANCE = 19;
    private static final int DAYS = 1826;

    private final SecureRandom random = new SecureRandom();
    private final CertificateAuthority issuer;
    private final SealingKey seal;
    private final Instant now = Instant.now();

    OwnerSeeder(Path cluster, String passphrase, NodeConfig node) throws Exception {
        issuer = CertificateAuthority.open(
                        ClusterFolderLayout.memberCaFolder(cluster),
                        passphrase.toCharArray(),
                        InstantSource.system(),
                        random)
                .withRights(Rights.of(Rights.Role.DATA_OWNER));
        seal = SealingKey.of(ClusterFolderLayout.readClusterKey(node.identity()));
    }

    void grow(ClusterState state, Path portal, Consumer<Resource> put) throws Exception {
        List<Resource> clients = state.resources(Resource.Type.CLIENT).stream()
                .map(VersionedResource::resource)
                .toList();
        CompletableFuture<?> sums = CompletableFuture.runAsync(() -> fill(portal, clients));
        IntStream.range(0, clients.size())
                .parallel()
                .mapToObj(n -> own(state, clients.get(n), n))
                .toList()
                .forEach(some -> some.forEach(put));
        sums.join();
    }

    private List<Resource> own(ClusterState state, Resource client, int n) {
        String person = "person-" + n;
        MemberCredentials key = issuer.enrol(PeerIdentity.OPERATOR_ROLE, person, Duration.ofDays(700), List.of());
        UUID id = UUID.randomUUID();
        // As long as a sealed key is. Nobody signs in with it.
        Resource account = UserAccount.create(id, person, key.chain(), "bench")
                .withFields(Map.of(
                        UserAccount.AUTH_METHOD_FIELD,
                        "PASSWORD",
                        UserAccount.SECRETS_FIELD,
                        seal.seal("", "k".repeat(400), random),
                        UserAccount.WRAPPED_KEY_FIELD,
                        seal.seal("", seal.print(), random)))
                .toResource();
        Resource owned = ResourceView.of(client, 0)
                .with("owner", n < OF_FINANCE ? "finance" : "team-" + n)
                .toResource();
        Moment began = Moment.of(now.minus(Duration.ofDays(n % 60)).toEpochMilli() * 1000);
        UUID job = Uuid7.of(began.micros() / 1000, random);
        var said = new OwnerApi.Judgement(
                new OwnerApi.RestoreTest(
                        job,
                        client.id(),
                        client.name(),
                        job,
                        began,
                        client.info().get("sourcePath"),
                        true,
                        "ab".repeat(32),
                        "/srv/tests/test-1",
                        began,
                        840_000,
                        184_220,
                        1L << 36,
                        0,
                        JobView.State.COMPLETE,
                        null,
                        null,
                        true),
                true,
                "");
        return List.of(
                account,
                new OwnerResource("team-" + n, List.of(person), Optional.of("/srv/tests"), Optional.empty())
                        .toResource(UUID.randomUUID()),
                owned,
                OwnerPortalData.toNote(id, new OwnerPortalData.Preferences(OwnerApi.Settings.DEFAULT, "", 1)),
                OwnerPortalData.handoverResponse(state, owned, person, false),
                SignedVerdicts.of(
                        said, new Signer(person, state.mbr().orElseThrow().cluster(), key.key(), key.chain(), true)));
    }

    private record Signer(String id, UUID cluster, PrivateKey key, List<X509Certificate> chain, boolean isOperator)
            implements Identity {}

    private void fill(Path portal, List<Resource> clients) {
        long today = BackupHistoryStore.epochDay(now.toEpochMilli() * 1000);
        try (Connection database = DriverManager.getConnection(
                        "jdbc:sqlite:" + portal.resolve("data/portal.db") + "?synchronous=OFF&journal_mode=OFF");
                PreparedStatement days = database.prepareStatement(
                        "WITH RECURSIVE d(day) AS (SELECT "
                                + (today - DAYS)
                                + " UNION ALL SELECT day + 1 FROM d WHERE day < "
                                + (today - 2)
                                + ")"
                                + " INSERT INTO day_sum SELECT ?, day, 3, 3, 0, day % 97 = 0, 0, 0, 300000000, 90000000000, 3, 900000, day % 7 = 0, 0, (day % 7 = 0) * 90000000000, (day % 7 = 0) * 840000 FROM d")) {
            database.setAutoCommit(false);
            for (long system : clients.stream()
                    .map(client -> PortalJobFeed.opaqueId(seal, client.id()))
                    .sorted()
                    .toList()) {
                days.setLong(1, system);
                days.executeUpdate();
            }
            database.commit();
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }
}
