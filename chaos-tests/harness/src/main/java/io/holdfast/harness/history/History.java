package io.holdfast.harness.history;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.node.api.ApiException;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/** Records operations, in memory and as JSON lines: one for the invocation, one for the outcome. Thread-safe. */
public final class History implements AutoCloseable {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final long startNanos = System.nanoTime();
    private final AtomicLong lastId = new AtomicLong();
    private final List<Operation> completed = new ArrayList<>();
    private final Writer writer;

    public History(Path file) throws IOException {
        this.writer = Files.newBufferedWriter(file);
    }

    /** Microseconds since the start of the run. */
    public long elapsedMicros() {
        return (System.nanoTime() - startNanos) / 1000;
    }

    /** Records an invocation. */
    public Pending invoke(String client, OperationType type, String node, Map<String, Object> arguments) {
        Operation invoked = new Operation(
                lastId.incrementAndGet(), client, type, node, elapsedMicros(), 0, Outcome.UNKNOWN, arguments);
        writeEvent("invoke", invoked.start(), invoked, arguments);
        return new Pending(invoked);
    }

    /** An operation that has been invoked. */
    public final class Pending {
        private final Operation invoked;

        private Pending(Operation invoked) {
            this.invoked = invoked;
        }

        /** Records the operation's outcome. */
        public Operation complete(Outcome outcome, Map<String, Object> result) {
            Map<String, Object> fields = new HashMap<>(invoked.fields());
            fields.putAll(result);
            Operation op = new Operation(
                    invoked.id(),
                    invoked.client(),
                    invoked.type(),
                    invoked.node(),
                    invoked.start(),
                    elapsedMicros(),
                    outcome,
                    fields);
            synchronized (History.this) {
                completed.add(op);
                writeEvent(EnumNames.of(outcome), op.end(), op, result);
            }
            return op;
        }

        /**
         * Makes the call and records its outcome, which is unknown after the timeout.
         *
         * @throws IllegalStateException if the call fails with anything but a cluster error, which is a harness bug
         */
        public Operation perform(Duration timeout, Callable<Map<String, Object>> call) throws InterruptedException {
            FutureTask<Map<String, Object>> task = new FutureTask<>(call);
            Thread.startVirtualThread(task);
            try {
                return complete(Outcome.OK, task.get(timeout.toMillis(), TimeUnit.MILLISECONDS));
            } catch (TimeoutException e) {
                return complete(Outcome.UNKNOWN, Map.of("error", "no answer within " + timeout.toSeconds() + " s"));
            } catch (ExecutionException e) {
                Throwable cause = e.getCause() == null ? e : e.getCause();
                return complete(outcomeOf(cause), Map.of("error", String.valueOf(cause.getMessage())));
            } finally {
                task.cancel(true);
            }
        }
    }

    /** Takes the cluster's errors literally: the checkers require that a refused operation never takes effect. */
    private static Outcome outcomeOf(Throwable error) {
        return switch (error) {
            case OperationFailed failed -> failed.outcome();
            case ApiException api ->
                switch (api.kind()) {
                    case REFUSED, STALE_EPOCH, NOT_FOUND, UNAVAILABLE, USAGE -> Outcome.FAILED;
                    case UNKNOWN, FAILED -> Outcome.UNKNOWN;
                };
            case RemoteException.Unknown _ -> Outcome.UNKNOWN;
            case RemoteException _ -> Outcome.FAILED;
            default -> throw new IllegalStateException(error.toString(), error);
        };
    }

    private synchronized void writeEvent(String event, long micros, Operation op, Map<String, Object> fields) {
        Map<String, Object> line = new LinkedHashMap<>();
        line.put("micros", micros);
        line.put("event", event);
        line.put("id", op.id());
        line.put("client", op.client());
        line.put("type", EnumNames.of(op.type()));
        line.put("node", op.node());
        line.putAll(new TreeMap<>(fields));
        try {
            writer.write(JSON.writeValueAsString(line) + "\n");
            writer.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The operations that have ended, in the order of their invocation. */
    public synchronized List<Operation> operations() {
        return completed.stream()
                .sorted(Comparator.comparingLong(Operation::start))
                .toList();
    }

    @Override
    public synchronized void close() throws IOException {
        writer.close();
    }
}
