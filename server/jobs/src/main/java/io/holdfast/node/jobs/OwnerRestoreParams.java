package io.holdfast.node.jobs;

import com.google.protobuf.ByteString;
import io.holdfast.agent.orders.OwnerPermitCrypto;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.node.state.ClientOwnership;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DerivedValueCache;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Job;
import io.holdfast.standard.OwnerResource;
import io.holdfast.standard.Resource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** Builds the extra agent parameters for data owners' restores into new folders, and recognizes such jobs. Pure. */
public final class OwnerRestoreParams {
    private static final String COPY = "copy";
    private static final String PROGRAM = "program";
    private static final String TEST = "test";
    private static final DerivedValueCache.Key<Map<UUID, List<ByteString>>> PERMITTED =
            new DerivedValueCache.Key<>();

    private OwnerRestoreParams() {}

    /** Marks an owner's restore as a copy or a test if its target is in the owner's test folder. */
    public static Job marked(ClusterState state, Job restore, UUID target) {
        Job.Pair pair = restore.pairs().getFirst();
        Identifier output = pair.output();
        Optional<OwnerResource> owner =
                state.resource(target)
                        .flatMap(client -> ClientOwnership.of(state, client.resource()));
        Optional<String> name = owner.flatMap(o -> nameIn(o, output.location()));
        if (name.isEmpty()) {
            return restore;
        }
        boolean isTest =
                name.get().startsWith(OwnerApi.TEST) && JobPlanner.writesWholePiece(restore);
        List<Identifier.Param> params = new ArrayList<>(output.params());
        params.add(new Identifier.Param.KeyValue(COPY, isTest ? TEST : "files"));
        owner.flatMap(OwnerResource::testProgram)
                .filter(_ -> isTest)
                .ifPresent(program -> params.add(new Identifier.Param.KeyValue(PROGRAM, program)));
        return new Job(
                restore.id(),
                Optional.empty(),
                List.of(
                        new Job.Pair(
                                pair.input(),
                                new Identifier(
                                        output.endpoint(),
                                        output.method(),
                                        params,
                                        output.location()))));
    }

    /** Returns the folder name if the path is a copy or test in the owner's test folder. */
    public static Optional<String> nameIn(OwnerResource owner, String path) {
        return owner.testFolder()
                .filter(folder -> path.startsWith(folder + "/"))
                .map(folder -> path.substring(folder.length() + 1))
                .filter(name ->
                        name.matches("(" + OwnerApi.TEST + "|" + OwnerApi.COPY + ")[\\w-]{1,40}"));
    }

    public static boolean isTest(JobRecord job) {
        return job.isRestore()
                && ClientOwnership.haveAsked(job)
                && output(job).param(COPY).equals(Optional.of(TEST));
    }

    public static Optional<String> program(JobRecord test) {
        return output(test).param(PROGRAM);
    }

    public static String target(JobRecord copy) {
        return output(copy).location();
    }

    private static Identifier output(JobRecord job) {
        return job.job().pairs().getFirst().output();
    }

    /** Whether the permit of a client's owner covers the client and all current keys of its agents. */
    public static boolean lends(ClusterState state, Resource client) {
        return ClientOwnership.resourceOf(state, client)
                .map(owner ->
                        owner.derived()
                                .get(
                                        PERMITTED,
                                        () ->
                                                OwnerPermitCrypto.clients(
                                                        OwnerPermitCrypto.of(owner.resource())))
                                .get(client.id()))
                .filter(keys ->
                        keys.containsAll(OwnerPermitCrypto.encoded(AgentPublicKey.all(client))))
                .isPresent();
    }
}
