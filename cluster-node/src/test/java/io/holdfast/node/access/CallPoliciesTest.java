package io.holdfast.node.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.ClassPath;
import io.holdfast.node.access.CallPolicy.Audit;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Route;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import java.io.IOException;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CallPoliciesTest {
    @Test
    void everyCallOfTheApiHasExactlyOnePolicy() {
        assertThat(Stream.of(NodeApi.class.getMethods()).map(Method::getName))
                .containsExactlyInAnyOrderElementsOf(CallPolicies.BY_NAME.keySet());
    }

    @Test
    void aNodeMayAskTheLeaderForEveryReadThatItForwards() throws IOException {
        Set<String> allowed = new HashSet<>();
        for (ClassPath.ClassInfo info :
                ClassPath.from(getClass().getClassLoader())
                        .getTopLevelClasses("io.holdfast.node.rest")) {
            Controller controller =
                    info.getName().endsWith("Controller")
                            ? info.load().getAnnotation(Controller.class)
                            : null;
            for (Method method :
                    controller == null ? new Method[0] : info.load().getDeclaredMethods()) {
                Get get = method.getAnnotation(Get.class);
                if (get != null
                        && Arrays.toString(method.getAnnotations()).contains("AllowNodes")) {
                    allowed.add(shapeOf(controller.value() + get.value()));
                }
            }
        }
        assertThat(
                        Stream.of(NodeApi.class.getMethods())
                                .filter(m ->
                                        CallPolicies.of(m.getName()).routing()
                                                == CallPolicy.Routing.PREFER_LEADER)
                                .map(m -> m.getAnnotation(Route.class).value())
                                .map(route -> shapeOf(route.replace("GET ", "/api/v1"))))
                .isNotEmpty()
                .isSubsetOf(allowed);
    }

    private static String shapeOf(String path) {
        return path.replaceAll("\\{\\?.*|\\?.*|/$", "").replaceAll("\\{\\w+}", "*");
    }

    @Test
    void everyCallThatChangesSomethingIsAudited() {
        Set<Audit> always = Set.of(Audit.ALWAYS, Audit.AT_FIRST_NODE);
        assertThat(
                        Stream.of(NodeApi.class.getMethods())
                                .filter(m ->
                                        !m.getAnnotation(Route.class).value().startsWith("GET "))
                                .map(Method::getName)
                                .filter(name -> !always.contains(CallPolicies.of(name).audit())))
                .containsOnly("forecast", "uploadPackage", "reportImport");
    }
}
