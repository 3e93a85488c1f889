package io.holdfast.node.server;

import com.google.common.base.Preconditions;
import io.holdfast.node.api.ApiException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The parts of a node that must be closed, and the references that break its dependency cycles. */
final class NodeParts implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeParts.class);

    private final Deque<AutoCloseable> closeables = new ArrayDeque<>();
    private final List<Late<?>> lateReferences = new ArrayList<>();
    private final String nodeId;

    NodeParts(String nodeId) {
        this.nodeId = nodeId;
    }

    /** A reference to a part that is built after its users. Thread-safe. */
    final class Late<T> implements Supplier<T> {
        private final Class<T> type;
        private volatile Optional<T> part = Optional.empty();

        private Late(Class<T> type) {
            this.type = type;
        }

        synchronized void bind(T built) {
            Preconditions.checkState(part.isEmpty(), "%s is bound twice", type);
            part = Optional.of(built);
        }

        Optional<T> ifBound() {
            return part;
        }

        /** @throws ApiException UNAVAILABLE until it is bound */
        @Override
        public T get() {
            return part.orElseThrow(() -> ApiException.unavailable("Node " + nodeId + " is starting", ""));
        }
    }

    <T> Late<T> lateReference(Class<T> type) {
        Late<T> reference = new Late<>(type);
        lateReferences.add(reference);
        return reference;
    }

    /** Fails the node's startup if a late reference was never bound. */
    void requireBound() {
        for (Late<?> late : lateReferences) {
            Preconditions.checkState(late.part.isPresent(), "%s was never bound", late.type);
        }
    }

    synchronized <T extends AutoCloseable> T own(T part) {
        closeables.push(part);
        return part;
    }

    /** Closes the parts in reverse order, each once. */
    @Override
    public synchronized void close() {
        while (!closeables.isEmpty()) {
            AutoCloseable part = closeables.pop();
            try {
                part.close();
            } catch (Exception e) {
                LOG.warn("Closing {} failed: {}", part.getClass().getSimpleName(), e.toString());
            }
        }
    }
}
