package io.holdfast.node.cli.access;

import io.holdfast.agent.orders.OwnerPermitCrypto;
import io.holdfast.common.LogSanitizer;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.MemberCaOptions;
import io.holdfast.node.cli.support.RevokeSupport;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.standard.OwnerResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Rights;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands for data owners. {@code ResourceCommandFactory} supplies those that edit them. */
@Command(
        name = "owner",
        subcommands = {
            OwnerCommand.Systems.class,
            OwnerCommand.Verdicts.class,
            OwnerCommand.Messages.class,
            OwnerCommand.Permit.class
        },
        footer = {"", "Example: holdfast owner systems --orphaned"})
public final class OwnerCommand {
    private static Optional<String> declinedBy(OwnerApi.Owned system) {
        return Optional.ofNullable(system.handover()).map(OwnerApi.Handover::declinedBy);
    }

    @Command(
            name = "systems",
            description = "List the clients with their owners, and whether these have certified a restore.",
            footer = {"", "Example: holdfast owner systems --orphaned"})
    static final class Systems extends ApiCommand {
        @Option(
                names = "--orphaned",
                description =
                        "Only those for which nobody can sign in to the portal, or whose owner says that they are not theirs.")
        private boolean orphanedOnly;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            List<OwnerApi.Owned> all = cluster.read(api -> api.systems()).stream()
                    .filter(system -> !orphanedOnly
                            || system.people().isEmpty()
                            || declinedBy(system).isPresent())
                    .toList();
            CliFormat.Table table =
                    new CliFormat.Table("CLIENT", "OWNER", "PEOPLE", "ACCEPTED", "CERTIFICATION", "UNTIL");
            all.forEach(system -> table.row(
                    system.name(),
                    system.owner(),
                    system.people().isEmpty() ? "ORPHANED" : String.join(", ", system.people()),
                    declinedBy(system)
                            .map(who -> "NO, says " + who)
                            .orElse(system.people().isEmpty() ? "-" : system.handover() == null ? "yes" : "not yet"),
                    system.certification().words(),
                    CliFormat.time(system.until())));
            output.result(all, all.isEmpty() ? "None." : table.toString());
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "verdicts",
            description = "Show the owners' verdicts on a client's restore tests; with --json, their signatures.",
            footer = {"", "Example: holdfast owner verdicts payroll --json"})
    static final class Verdicts extends ApiCommand {
        @Parameters(index = "0", paramLabel = "CLIENT", description = "Its name or id.")
        private String client = "";

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            List<OwnerApi.Verdict> all = cluster.read(api -> api.verdicts(client));
            CliFormat.Table table =
                    new CliFormat.Table("TESTED", "BACKUP OF", ">RESTORED", ">TOOK", "VERDICT", "BY", "COMMENT");
            for (OwnerApi.Verdict verdict : all) {
                OwnerApi.Judgement judgement = verdict.judgement();
                table.row(
                        CliFormat.time(judgement.test().began()),
                        CliFormat.time(judgement.test().point()),
                        CliFormat.bytes(judgement.test().bytes()),
                        CliFormat.millis(judgement.test().millis()),
                        verdict.flaw() != null
                                ? "VOID: " + verdict.flaw()
                                : judgement.satisfied() ? "satisfied" : "not satisfied",
                        verdict.by(),
                        judgement.comment());
            }
            output.result(
                    all, all.isEmpty() ? "No owner has judged a restore test of " + client + "." : table.toString());
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "messages",
            description = "Show what the owners of a client have written to the backup team, and answer them.",
            footer = {
                "",
                "Example: holdfast owner messages payroll --answer 'The permissions are fixed. Please test again.'"
            })
    static final class Messages extends ApiCommand {
        @Parameters(index = "0", paramLabel = "CLIENT", description = "Its name or id.")
        private String client = "";

        @Option(
                names = "--answer",
                paramLabel = "TEXT",
                description = "Post this reply first. The owners see it in the portal and are notified.")
        private @Nullable String answer;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            Optional<Saved<OwnerApi.Message>> saved = Optional.ofNullable(answer)
                    .map(said -> cluster.write(api -> api.writeMessage(new OwnerApi.Writing(client, said))));
            List<OwnerApi.Message> all = Stream.of(
                            cluster.read(api -> api.verdicts(client)).stream()
                                    .flatMap(verdict -> verdict.asMessage().stream()),
                            cluster.read(api -> api.messages(client)).stream(),
                            saved.stream().map(Saved::result))
                    .flatMap(some -> some)
                    .distinct()
                    .sorted(Comparator.comparingLong(message -> message.at().micros()))
                    .toList();
            CliFormat.Table table = new CliFormat.Table("WHEN", "WHO", "SAYS");
            all.forEach(message -> table.row(
                    CliFormat.time(message.at()),
                    message.by() + (message.ofOwner() ? " (owner)" : ""),
                    LogSanitizer.of(message.text())));
            String shown = all.isEmpty() ? "No messages about " + client + "." : table.toString();
            saved.ifPresentOrElse(done -> output.printSaved(done.with(all), shown), () -> output.result(all, shown));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "permit",
            description = {
                "Let an owner restore the backups of each of its clients onto the others, for two years. Needs the passphrase.",
                "Repeat it when the owner gets or loses a client, and after a client was re-enrolled."
            },
            footer = {"", "Example: holdfast owner permit finance"})
    static final class Permit extends ApiCommand {
        @Parameters(index = "0", arity = "0..1", paramLabel = "OWNER", description = "See: holdfast owner list.")
        private @Nullable String name;

        @Option(names = "--all", description = "Every owner that has several clients, or has a permit.")
        private boolean allOwners;

        @Option(names = "--off", description = "Revoke the permit instead; needs no passphrase.")
        private boolean revoke;

        @Mixin
        private MemberCaOptions caOptions = new MemberCaOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws IOException, CertificateException {
            if (allOwners == (name != null)) {
                throw CliException.usage("Missing owner.", "Name an owner, or give --all.");
            }
            Map<String, List<Resource>> clients = cluster.resources(Resource.Type.CLIENT).stream()
                    .map(ResourceView::toResource)
                    .collect(Collectors.groupingBy(client -> client.info().getOrDefault("owner", "")));
            Predicate<ResourceView> isChosen = owner -> allOwners
                    ? hasPermit(owner)
                            || (!revoke
                                    && clients.getOrDefault(owner.name(), List.of())
                                                    .size()
                                            > 1)
                    : owner.name().equals(name);
            List<ResourceView> owners = cluster.resources(Resource.Type.OWNER).stream()
                    .filter(isChosen)
                    .toList();
            if (owners.isEmpty()) {
                throw CliException.failed(
                        allOwners ? "No owner has several clients, or a permit." : "There is no owner " + name + ".",
                        "See: holdfast owner systems.");
            }
            CertificateAuthority issuer =
                    revoke ? null : caOptions.open(cluster).withRights(Rights.of(Rights.Role.RESTORE_OPERATOR));
            Map<String, List<String>> done = new TreeMap<>();
            Saved<?> saved = null;
            for (ResourceView owner : owners) {
                List<Resource> own = revoke ? List.of() : clients.getOrDefault(owner.name(), List.of());
                saved = savePermit(cluster, owner, own, issuer);
                List<String> names = own.stream().map(Resource::name).toList();
                done.put(owner.name(), names);
                String permitState = revoke ? "has no permit" : "may restore among: " + String.join(", ", names);
                output.note("Owner %s %s.".formatted(owner.name(), permitState));
            }
            output.printSaved(
                    Objects.requireNonNull(saved).with(done),
                    (revoke ? "Revoked: " : "Signed: ") + Counts.of(done.size(), "permit") + ".");
            return ExitCode.DONE;
        }

        private static boolean hasPermit(ResourceView owner) {
            return !owner.optional().getOrDefault(OwnerResource.PERMIT, "").isEmpty();
        }

        /** Saves the permit. Revokes the previous one if it covered more clients or keys, since a node may have kept a copy. */
        private static Saved<ResourceView> savePermit(
                ClusterClient cluster,
                ResourceView owner,
                List<Resource> clients,
                @Nullable CertificateAuthority issuer)
                throws CertificateException {
            String signer = OwnerPermitCrypto.SIGNER_ID_PREFIX + owner.id();
            String subject = PeerIdentity.OPERATOR_ROLE + "/" + signer;
            Map<UUID, List<PublicKey>> keys =
                    clients.stream().collect(Collectors.toMap(Resource::id, AgentPublicKey::all));
            if (OwnerPermitCrypto.exceeds(OwnerPermitCrypto.of(owner.toResource()), keys)) {
                var _ = RevokeSupport.revoke(
                        cluster, List.of(subject), "the permit of owner " + owner.name() + " is replaced");
            }
            String permit = "";
            if (issuer != null) {
                Instant begin = RevokeSupport.validityStart(cluster, subject);
                // The key is thrown away: it signs nothing else.
                MemberCredentials key = issuer.enrol(
                        PeerIdentity.OPERATOR_ROLE, signer, begin, ClusterFolderCreator.MEMBER_VALIDITY, List.of());
                permit = Base64.getEncoder()
                        .encodeToString(OwnerPermitCrypto.sign(keys, TlsMaterial.of(key, InstantSource.fixed(begin)))
                                .toByteArray());
            }
            ResourceView next =
                    ResourceView.of(owner.toResource().withOptional(OwnerResource.PERMIT, permit), owner.version());
            return cluster.put(next);
        }
    }
}
