package io.holdfast.node.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.RestRoute;
import io.holdfast.node.api.Route;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RouteCallTest {
    private static final UUID ID = new UUID(1, 2);

    private static RouteCall call(String method, @Nullable Object argument) {
        Method asked = Arrays.stream(NodeApi.class.getMethods())
                .filter(m -> m.getName().equals(method))
                .findFirst()
                .orElseThrow();
        return RouteCall.of(RestRoute.of(asked), argument);
    }

    @Test
    void whatIsReadStandsInPathAndQuery() {
        assertThat(call("job", ID)).isEqualTo(new RouteCall("GET", "/jobs/" + ID, null));
        assertThat(call("jobs", new Requests.JobFilter("a b&c", null, 7)))
                .isEqualTo(new RouteCall("GET", "/jobs?client=a+b%26c&limit=7", null));
        assertThat(call("resources", null)).isEqualTo(new RouteCall("GET", "/resources", null));
        assertThat(call("resolve", "h:1?READ?/x").path()).endsWith("?identifier=h%3A1%3FREAD%3F%2Fx");
    }

    @Test
    void whatIsChangedHasItsRequestAsBody() {
        Requests.Release release = new Requests.Release(ID, "ada", "closed");
        assertThat(call("release", release)).isEqualTo(new RouteCall("POST", "/holds/release", release));
        assertThat(call("deleteResource", ID)).isEqualTo(new RouteCall("DELETE", "/resources/" + ID, null));
    }

    @Test
    void aRouteWithAnIdInItsUrlSaysWhatTheIdIsOf() {
        assertThat(RestRoute.all())
                .filteredOn(route -> route.parameters().stream().anyMatch(value -> value.type() == UUID.class))
                .isNotEmpty()
                .noneMatch(route -> route.declaration().idOf().isEmpty());
    }

    /** The published table has them all, as the server was asked for its own. */
    @Test
    void eachMethodHasARouteThatTheServerServes() throws IOException {
        List<String> served = Files.readAllLines(Path.of("../cluster-node/ROLES.md")).stream()
                .filter(line -> line.startsWith("| `"))
                .map(line -> line.split("`")[1].replaceAll("\\{\\w+}", "{}"))
                .toList();
        for (Method method : NodeApi.class.getMethods()) {
            Route route = method.getAnnotation(Route.class);
            assertThat(route).as(method.getName()).isNotNull();
            String call = route.value().replaceAll("\\?.*", "").replaceAll("\\{\\w+}", "{}");
            assertThat(served).contains(call.replace(" /", " /api/v1/"));
        }
    }
}
