package io.holdfast.node.methods;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.packages.MethodRollout;
import io.holdfast.agent.proto.v1.PushReply;
import io.holdfast.agent.proto.v1.PushRequest;
import io.holdfast.agent.proto.v1.QueryReply;
import io.holdfast.agent.proto.v1.QueryRequest;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.MethodApi;
import io.holdfast.standard.Release;
import io.holdfast.transport.join.JoinToken;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The node's end of the protocol, with agents that are old, foreign or stolen, and nodes that lie. */
class MethodPusherTest {
    private static final String CONTENT = "package";
    private static final Release ONE = new Release(1, 0, 0);
    private static final MethodRollout.Item ITEM =
            new MethodRollout.Item(ONE, "acme", List.of("linux-x64"), JoinToken.digest(CONTENT), CONTENT.length());

    @TempDir
    Path dir;

    private final List<String> calls = new ArrayList<>();
    private final List<MethodApi> nodes = new ArrayList<>(List.of(node("garbage"), node(CONTENT)));
    private final QueryReply.Builder has = QueryReply.newBuilder().setPlatform("linux-x64");
    private boolean acknowledges = true;
    private int wantedCalls = 100;

    private static MethodApi node(String content) {
        String base64 = Base64.getEncoder().encodeToString(content.getBytes(UTF_8));
        return Apis.answering(_ -> new MethodApi.Part(ITEM.sha256(), ITEM.bytes(), 0, base64));
    }

    private MethodPusher.Result run() throws InterruptedException {
        PushConnection.Agent agent = new PushConnection.Agent() {
            @Override
            public QueryReply query(QueryRequest.Builder request) {
                calls.add("ask");
                return has.build();
            }

            @Override
            public PushReply push(PushRequest.Builder request) {
                calls.add("push " + request.getArchive().toStringUtf8());
                has.setPresent(acknowledges).setVersion("1.0");
                return PushReply.newBuilder().setAcknowledged(acknowledges).build();
            }
        };
        MethodRollout rollout = MethodRollout.none("tar").withPackage(ITEM).withStagedVersion(ONE, 100, List.of());
        MethodStatements said = new MethodStatements(List.of(), Map.of("tar", rollout), List.of());
        return new MethodPusher(
                        agent,
                        new UUID(1, 1),
                        "tar",
                        said,
                        new MethodPackageMirror(dir, () -> nodes, InstantSource.system()),
                        () -> calls.size() < wantedCalls)
                .run();
    }

    @Test
    void whatIsMissingIsFetchedFromAnHonestNodeAndPushedOnce() throws Exception {
        assertThat(run().steps())
                .containsExactly(
                        "Asked for method tar: the agent lacks it",
                        "Pushed tar 1.0, 7 B",
                        "The agent has acknowledged it");
        assertThat(run().version()).contains("1.0");
        assertThat(calls).containsExactly("ask", "push package", "ask", "ask");
    }

    @Test
    void anAgentThatNeverAcknowledgesIsGivenUp() throws Exception {
        acknowledges = false;

        assertThat(run().problem()).contains("Its agent does not acknowledge tar 1.0");
        assertThat(calls).hasSizeLessThan(6);
    }

    @Test
    void aPushThatIsNotWantedAnyMoreSendsNoFurtherPart() throws Exception {
        acknowledges = false;
        wantedCalls = 2;

        MethodPusher.Result result = run();

        assertThat(calls).containsExactly("ask", "push package");
        assertThat(result.problem()).contains(MethodPusher.STOPPED_MESSAGE);
        assertThat(result.retryable()).isTrue();
    }

    @Test
    void whatCannotBePushedIsSaid() throws Exception {
        nodes.removeLast();
        assertThat(run().problem().orElseThrow()).contains("No node that answers has the package");
        has.setPlatform("aix-ppc");
        assertThat(run().problem()).contains("There is no package of tar 1.0 for aix-ppc");
        has.clearPlatform();
        assertThat(run().problem().orElseThrow()).contains("too old");
        assertThat(calls).containsOnly("ask");
    }
}
