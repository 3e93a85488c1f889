package io.holdfast.node.jobs;

import com.google.protobuf.ByteString;
import io.holdfast.agent.orders.OwnerPermitCrypto;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.node.state.ClientOwnership;
import io.holdfast.node.state.StateResources;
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
    private static final String COPY_PARAM = "copy";
    private static final String PROGRAM_PARAM = "program";
    private static final String TEST_VALUE = "test";
    private static final DerivedValueCache.Key<Map<UUID, List<ByteString>>> PERMITTED_KEYS_CACHE =
            new DerivedValueCache.Key<>();

    private OwnerRestoreParams() {}

    /** Marks an owner's restore as a copy or a test if its target is in the owner's test folder. */
    public static Job withCopyParams(ClusterState state, Job restore, UUID target) {
        Identifier output = restore.output();
        Optional<OwnerResource> owner =
                state.resource(target).flatMap(client -> ClientOwnership.ownerOf(state, client.resource()));
        Optional<String> name = owner.flatMap(o -> copyName(o, output.location()));
        if (name.isEmpty()) {
            return restore;
        }
        boolean isTest = name.get().startsWith(OwnerApi.TEST) && JobPlanner.writesWholePiece(restore);
        List<Identifier.Param> params = new ArrayList<>(output.params());
        params.add(new Identifier.Param.KeyValue(COPY_PARAM, isTest ? TEST_VALUE : "files"));
        owner.flatMap(OwnerResource::testProgram)
                .filter(_ -> isTest)
                .ifPresent(program -> params.add(new Identifier.Param.KeyValue(PROGRAM_PARAM, program)));
        return Job.of(restore.id(), restore.input(), output.withParams(params));
    }

    /** Returns the folder name if the path is a copy or test in the owner's test folder. */
    public static Optional<String> copyName(OwnerResource owner, String path) {
        return owner.testFolder()
                .filter(folder -> path.startsWith(folder + "/"))
                .map(folder -> path.substring(folder.length() + 1))
                .filter(name -> name.matches("(" + OwnerApi.TEST + "|" + OwnerApi.COPY + ")[\\w-]{1,40}"));
    }

    /** Returns the exclude patterns for the owner's copies. No folder is outside a whole system, and each test would double its backup. */
    static List<String> copyPatterns(ClusterState state, UUID client) {
        return StateResources.find(state, Resource.Type.CLIENT, client)
                .flatMap(resource -> ClientOwnership.ownerOf(state, resource))
                .flatMap(OwnerResource::testFolder)
                .map(folder -> List.of(folder + "/" + OwnerApi.TEST + "*", folder + "/" + OwnerApi.COPY + "*"))
                .orElse(List.of());
    }

    public static boolean isRestoreTest(JobRecord job) {
        return job.isRestore()
                && ClientOwnership.isOwnerJob(job)
                && job.output().param(COPY_PARAM).equals(Optional.of(TEST_VALUE));
    }

    public static Optional<String> testProgram(JobRecord test) {
        return test.output().param(PROGRAM_PARAM);
    }

    public static String targetFolder(JobRecord copy) {
        return copy.output().location();
    }

    /** Whether the permit of a client's owner covers the client and all current keys of its agents. */
    public static boolean isCoveredByPermit(ClusterState state, Resource client) {
        return ClientOwnership.resourceOf(state, client)
                .map(owner -> owner.derived()
                        .get(
                                PERMITTED_KEYS_CACHE,
                                () -> OwnerPermitCrypto.clients(OwnerPermitCrypto.of(owner.resource())))
                        .get(client.id()))
                .filter(keys -> keys.containsAll(OwnerPermitCrypto.encodeKeys(AgentPublicKey.all(client))))
                .isPresent();
    }
}
