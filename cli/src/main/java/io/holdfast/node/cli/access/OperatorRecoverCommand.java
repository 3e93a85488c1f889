package io.holdfast.node.cli.access;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.enrolment.OperatorRegistration;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.CommonOptions;
import io.holdfast.node.cli.support.DomainKeySupport;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.cli.support.JsonOption;
import io.holdfast.node.cli.support.Passphrase;
import io.holdfast.node.cli.support.RevokeSupport;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.DomainEnrolmentKey;
import io.holdfast.node.init.DomainKeyOpener;
import io.holdfast.node.init.EscrowedFiles;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.node.init.OperatorFolder;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Resource;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.tls.PeerIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Creates an operator when all operator credentials are lost. */
@Command(
        name = "recover",
        description = {
            "Regain operator access with the passphrase, on a running node, when all contexts are lost.",
            "While no site is active, the new operator cannot be registered and is valid for one day."
        },
        footer = {"", "Example: holdfast operator recover ada --config /srv/holdfast/nodes/d1/node.yml"})
final class OperatorRecoverCommand implements Callable<Integer> {
    private static final Duration UNREGISTERED_VALIDITY = Duration.ofDays(1);

    @Parameters(index = "0", paramLabel = "NAME", description = "The name shown in the audit log.")
    private String name = "";

    @Option(names = "--config", required = true, paramLabel = "FILE", description = "The node's node.yml.")
    private Path config = Path.of("");

    @Option(names = "--folder", paramLabel = "DIR", description = "For key and context. Default: ~/.config/holdfast.")
    private Path folder = CommonOptions.defaultFolder();

    @Option(names = "--passphrase-file", paramLabel = "FILE", description = "First line: the passphrase. Default: ask.")
    private @Nullable Path passphraseFile;

    @Mixin
    private JsonOption json = new JsonOption();

    private record Recovered(String operator, String context, String until, boolean listed) {}

    @Override
    public Integer call() throws Exception {
        CommandOutput output = json.output();
        try (Passphrase passphrase = Passphrase.read(passphraseFile)) {
            EmergencyAccess access = EmergencyAccess.open(config, passphrase.chars());
            try (ClusterClient cluster = access.connect(output::note)) {
                recover(access, cluster, passphrase.chars(), output);
            }
            return ExitCode.DONE;
        }
    }

    private void recover(EmergencyAccess access, ClusterClient cluster, char[] passphrase, CommandOutput output)
            throws IOException {
        Instant begin = RevokeSupport.validityStart(cluster, PeerIdentity.OPERATOR_ROLE + "/" + name);
        MemberCredentials temporary =
                access.memberCa().enrol(PeerIdentity.OPERATOR_ROLE, name, begin, UNREGISTERED_VALIDITY, List.of());
        Path context = OperatorFolder.writeFiles(
                folder.toAbsolutePath().normalize(),
                cluster.context().name(),
                cluster.context().nodes(),
                name,
                temporary,
                EscrowedFiles.readMemberCa(access.home()));
        Path identity = OperatorContext.read(context).identity();
        DomainKeyOpener keys = DomainKeySupport.opener(cluster, passphrase);
        for (DomainKeyResource key : cluster.resources(Resource.Type.DOMAIN_KEY, DomainKeyResource::of)) {
            DomainEnrolmentKey.of(key.domain(), DomainKeySupport.unlock(key, keys))
                    .save(identity);
        }
        MemberCredentials full = access.memberCa()
                .enrol(PeerIdentity.OPERATOR_ROLE, name, begin, ClusterFolderCreator.MEMBER_VALIDITY, List.of());
        boolean listed = tryRegister(cluster, full, output);
        if (listed) {
            full.save(identity);
        }
        String until = (listed ? full : temporary)
                .chain()
                .getFirst()
                .getNotAfter()
                .toInstant()
                .toString();
        String nextStep = listed
                ? "Revoke those whose folders are lost; see: holdfast operator list\n"
                : "Repeat this command once a site is active, to keep access.\n";
        output.result(
                new Recovered(name, context.toString(), until, listed),
                "You are operator %s until %s. %s%s"
                        .formatted(name, until, nextStep, CommonOptions.usageHint(context)));
    }

    private boolean tryRegister(ClusterClient cluster, MemberCredentials credentials, CommandOutput output) {
        try {
            var _ = OperatorRegistration.register(
                    cluster,
                    cluster.findResource(Resource.Type.OPERATOR, name)
                            .map(ResourceView::id)
                            .orElseGet(JobCommandSupport::newId),
                    name,
                    credentials.chain().getFirst());
            return true;
        } catch (ApiException e) {
            output.note("The cluster cannot register an operator now. " + e.getMessage());
            return false;
        }
    }
}
