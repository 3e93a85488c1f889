package io.holdfast.node.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.ClassPath;
import io.holdfast.node.access.CallPolicy.Audit;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Route;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Optional;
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
    void aNodeMayAskTheLeaderForEveryReadThatItForwards() throws Exception {
        Set<String> allowed = new HashSet<>();
        for (ClassPath.ClassInfo info :
                ClassPath.from(getClass().getClassLoader()).getTopLevelClasses("io.holdfast.node.rest")) {
            if (!info.getName().endsWith("Controller")) {
                continue;
            }
            for (Method method : info.load().getDeclaredMethods()) {
                Optional<String> path = pathOf(method, "Get");
                if (path.isPresent() && Arrays.toString(method.getAnnotations()).contains("AllowNodes")) {
                    allowed.add(shapeOf(pathOf(info.load(), "Controller").orElseThrow() + path.get()));
                }
            }
        }
        assertThat(Stream.of(NodeApi.class.getMethods())
                        .filter(m -> CallPolicies.of(m.getName()).routing() == CallPolicy.Routing.PREFER_LEADER)
                        .map(m -> m.getAnnotation(Route.class).value())
                        .map(route -> shapeOf(route.replace("GET ", "/api/v1"))))
                .isNotEmpty()
                .isSubsetOf(allowed);
    }

    /** By name, since this module does not depend on Micronaut's annotations. */
    private static Optional<String> pathOf(AnnotatedElement element, String annotationName)
            throws ReflectiveOperationException {
        for (Annotation annotation : element.getAnnotations()) {
            if (annotation.annotationType().getSimpleName().equals(annotationName)) {
                return Optional.of(
                        (String) annotation.annotationType().getMethod("value").invoke(annotation));
            }
        }
        return Optional.empty();
    }

    private static String shapeOf(String path) {
        return path.replaceAll("\\{\\?.*|\\?.*|/$", "").replaceAll("\\{\\w+}", "*");
    }

    @Test
    void everyCallThatChangesSomethingIsAudited() {
        Set<Audit> always = Set.of(Audit.ALWAYS, Audit.AT_FIRST_NODE);
        assertThat(Stream.of(NodeApi.class.getMethods())
                        .filter(m -> !m.getAnnotation(Route.class).value().startsWith("GET "))
                        .map(Method::getName)
                        .filter(name -> !always.contains(CallPolicies.of(name).audit())))
                .containsOnly("forecast", "uploadPackage", "reportImport");
    }
}
