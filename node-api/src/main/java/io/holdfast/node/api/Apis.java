package io.holdfast.node.api;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Composes a {@link NodeApi} from its parts, and wraps its calls with interceptors. */
public final class Apis {
    private Apis() {}

    /**
     * One call of a method of {@link NodeApi}.
     *
     * @param argument the method's single argument, or null if it takes none
     */
    public record Call(Method method, @Nullable Object argument) {
        /** Returns the method's name, which is unique within {@link NodeApi}. */
        public String name() {
            return method.getName();
        }

        /** Whether this is a call of the given method, as in {@code is(NodeApi::putResource)}. */
        public <A> boolean is(BiConsumer<NodeApi, A> reference) {
            return method.equals(methodOf(api -> reference.accept(api, null)));
        }

        public RestRoute route() {
            return RestRoute.of(method);
        }

        /** Invokes this call on an implementation, propagating its exceptions. */
        public Object on(Object part) {
            try {
                return method.getParameterCount() == 0 ? method.invoke(part) : method.invoke(part, argument);
            } catch (InvocationTargetException e) {
                if (e.getCause() instanceof Error error) {
                    throw error;
                }
                throw e.getCause() instanceof RuntimeException thrown ? thrown : new IllegalStateException(name(), e);
            } catch (IllegalAccessException e) {
                throw new IllegalStateException(name() + " is not public", e);
            }
        }
    }

    /** Dispatches each call to the first part that implements its method, or fails with NOT_FOUND. */
    public static NodeApi of(Object... parts) {
        List<Object> all = List.of(parts);
        return answering(call -> call.on(all.stream()
                .filter(call.method().getDeclaringClass()::isInstance)
                .findFirst()
                .orElseThrow(
                        () -> ApiException.notFound("This node does not serve " + call.route(), "Ask another node"))));
    }

    /** Returns the one method of {@link NodeApi} that {@code reference} calls. */
    public static Method methodOf(Consumer<NodeApi> reference) {
        List<Method> called = new ArrayList<>();
        reference.accept((NodeApi) Proxy.newProxyInstance(
                NodeApi.class.getClassLoader(), new Class<?>[] {NodeApi.class}, (_, method, _) -> {
                    called.add(method);
                    return null;
                }));
        return called.getFirst();
    }

    /** Dispatches every call to one function. */
    public static NodeApi answering(Function<Call, Object> handler) {
        return (NodeApi) Proxy.newProxyInstance(
                NodeApi.class.getClassLoader(),
                new Class<?>[] {NodeApi.class},
                (self, method, args) -> switch (method.getName()) {
                    case "hashCode" -> System.identityHashCode(self);
                    case "equals" ->
                        args[0] != null
                                && Proxy.isProxyClass(args[0].getClass())
                                && Proxy.getInvocationHandler(self).equals(Proxy.getInvocationHandler(args[0]));
                    case "toString" -> "the API of a node";
                    default -> handler.apply(new Call(method, args == null ? null : args[0]));
                });
    }
}
