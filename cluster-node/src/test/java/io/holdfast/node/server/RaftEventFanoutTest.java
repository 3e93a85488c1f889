package io.holdfast.node.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.replication.raft.RaftHostEventListener;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RaftEventFanoutTest {
    @Test
    void forwardsEveryKindOfEvent() throws Exception {
        List<Method> received = new ArrayList<>();
        RaftEventFanout fanout = new RaftEventFanout();
        fanout.addListener((RaftHostEventListener) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {RaftHostEventListener.class}, (_, method, _) -> {
                    received.add(method);
                    return 0; // for hashCode
                }));

        Method[] events = RaftHostEventListener.class.getMethods();
        for (Method event : events) {
            event.invoke(
                    fanout,
                    Stream.of(event.getParameterTypes())
                            .map(type -> type == long.class ? 1L : null)
                            .toArray());
        }

        assertThat(received).contains(events);
    }
}
