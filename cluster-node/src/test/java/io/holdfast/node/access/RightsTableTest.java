package io.holdfast.node.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.UndoApi;
import io.holdfast.node.rest.FakeNodeApi;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Rights;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Makes every call of the API with every role, for everything and within a scope, and compares with {@code ROLES.md}. */
class RightsTableTest {
    /** As an owner must ask; for the other roles it makes no difference. */
    private static final Map<String, Object> OWNERS = Map.of(
            "startBackup",
            new Requests.Backup("www", null, "full", null),
            "startRestore",
            new Requests.Restore(
                    FakeNodeApi.PIECE, "www", "/srv/tests/test-1", null, List.of(), null, false, false, null, null),
            "ls",
            new Requests.Listing(FakeNodeApi.PIECE, "", false, null, null),
            "acknowledge",
            new OwnerApi.Acknowledgement(List.of(AccessFixture.WWW), false),
            "job",
            FakeNodeApi.JOB,
            "jobCourse",
            FakeNodeApi.JOB,
            "restoreTest",
            FakeNodeApi.JOB);

    private final AccessFixture fixture = new AccessFixture();
    private final UUID asked = fixture.ownersJob(0, () -> {});

    /** The call has passed the gate. */
    private static final class Passed extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    @Test
    void everyCallIsForWhomTheTableSays() throws Exception {
        fixture.addPlanWithRun("www");
        List<String> found = new ArrayList<>();
        for (Method method : NodeApi.class.getMethods()) {
            Apis.Call call = new Apis.Call(
                    method,
                    method.getParameterCount() == 0
                            ? null
                            : sample(method.getName(), method.getGenericParameterTypes()[0]));
            found.add(row(call, ""));
            if (call.name().equals("putResource")) {
                for (Resource.Type type :
                        List.of(Resource.Type.POLICY, Resource.Type.REPLICATION, Resource.Type.ALERT)) {
                    found.add(row(
                            new Apis.Call(
                                    method,
                                    ResourceView.of(
                                            fixture.state()
                                                    .resources(type)
                                                    .getFirst()
                                                    .resource(),
                                            -1)),
                            " " + type.word()));
                }
            }
        }
        Path table = Files.write(
                Path.of("target/rights-table.md"), found.stream().sorted().toList());
        assertThat(Files.readAllLines(Path.of("ROLES.md")).stream()
                        .filter(line -> line.matches("\\| (GET|POST|PUT|DELETE) .*")))
                .as("ROLES.md; the rows as found are in %s", table)
                .containsExactlyInAnyOrderElementsOf(found);
    }

    @Test
    void aMoveTakesTheRightToSwitchOverAndAWarmStandInTheRightToRestore() {
        fixture.addPlanWithRun("www");
        fixture.assertForbidden(
                () -> fixture.person("bob", "restore-operator").startPlan(AccessFixture.planStart("www", "dr")), "bob");
        fixture.cluster.set(AccessFixture.WWW, Map.of("drAddress", "127.50.4.24:3456"));
        Resource cold = fixture.view("client", "www").toResource();
        Map<String, String> info = new HashMap<>(cold.info());
        info.put(ClientResource.WARM_KEY, "true");
        fixture.assertForbidden(
                () -> fixture.person("eve", "backup-operator").putResource(ResourceView.of(cold.withInfo(info), -1)),
                "stand-in of");
    }

    private String row(Apis.Call call, String variant) {
        return Arrays.stream(Rights.Role.values())
                .map(role -> cell(call, role.word()))
                .collect(Collectors.joining(" | ", "| " + call.route() + variant + " | ", " |"));
    }

    private String cell(Apis.Call call, String role) {
        if (role.equals("data-owner")) {
            return ownersCell(call);
        }
        boolean own = passes(call, role + ":group=web");
        boolean foreign = passes(call, role + ":group=daily");
        if (!passes(call, role)) {
            assertThat(own || foreign)
                    .as("%s as %s with a scope", call.name(), role)
                    .isFalse();
            return "–";
        }
        return foreign ? "any" : own ? "own" : "yes";
    }

    /** The client is given to bob, and then to somebody else. */
    private String ownersCell(Apis.Call call) {
        fixture.giveWwwTo("bob");
        boolean own = passes(call, "data-owner");
        fixture.giveWwwTo("eve");
        return passes(call, "data-owner") ? "any" : own ? "own" : "–";
    }

    private boolean passes(Apis.Call call, String rights) {
        // The gate itself asks whose piece or job it is, so these have passed when they are
        // answered.
        NodeApi behind = Apis.answering(inner -> {
            if (inner.name().equals("jobCourse")) {
                return AccessFixture.RESTORE;
            }
            if (inner.name().equals("undoables") && !call.name().equals("undoables")) {
                return List.of(new UndoApi.Undoable(
                        asked, asked, AccessFixture.WWW, "www", "local", "/srv", asked, Moment.of(0), Moment.of(0)));
            }
            if (inner.name().equals(call.name()) && !inner.name().matches("piece|job|awaitJob")) {
                throw new Passed();
            }
            return inner.name().matches("job|awaitJob") ? fixture.fake.job(FakeNodeApi.JOB) : inner.on(fixture.fake);
        });
        try {
            ScopedValue.where(
                            Caller.CURRENT,
                            Caller.operator("bob", Rights.parse(rights), null).with(() -> FakeNodeApi.JOB))
                    .run(() -> call.on(Authorizer.wrap(behind, fixture::state, () -> fixture.now)));
            return true;
        } catch (Passed e) {
            return true;
        } catch (ApiException e) {
            if (e.isForbidden() || e.getMessage().startsWith("You have no such")) {
                return false;
            }
            assertThat(e).as(call.name()).hasMessageContaining("No report of a return");
            return true;
        }
    }

    /** A value that is about client www, where it can be. */
    private Object sample(String name, Type type) throws ReflectiveOperationException {
        if (type instanceof ParameterizedType many) {
            return many.getRawType() == Map.class
                    ? Map.of()
                    : name.equals("delete") ? List.of() : List.of(sample(name, many.getActualTypeArguments()[0]));
        }
        if (OWNERS.containsKey(name)) {
            return OWNERS.get(name);
        }
        Class<?> plain = (Class<?>) type;
        return switch (plain.getSimpleName()) {
            case "ResourceView" -> fixture.view("client", "www");
            case "UUID" ->
                name.equals("cancelJob")
                        ? asked
                        : name.matches("run|planRun|planScreens")
                                ? AccessFixture.RUN
                                : name.matches("hold|ids") ? AccessFixture.HOLD : AccessFixture.WWW;
            case "PlanStart" -> AccessFixture.planStart("www", null);
            case "UndoStart" -> new UndoApi.UndoStart("01a2e7", false, false, null, null);
            case "String" -> "www";
            case "int" -> 1;
            case "long" -> 1L;
            case "boolean" -> false;
            default -> plain.isRecord() ? record(plain) : null;
        };
    }

    private Object record(Class<?> type) throws ReflectiveOperationException {
        List<Object> values = new ArrayList<>();
        for (RecordComponent field : type.getRecordComponents()) {
            values.add(sample(field.getName(), field.getGenericType()));
        }
        return type.getConstructor(Arrays.stream(type.getRecordComponents())
                        .map(RecordComponent::getType)
                        .toArray(Class<?>[]::new))
                .newInstance(values.toArray());
    }
}
