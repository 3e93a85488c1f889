package io.holdfast.grid;

import io.holdfast.common.LogSanitizer;
import io.holdfast.storage.grid.ComputeGrid;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.apache.ignite.Ignition;
import org.apache.ignite.lang.IgniteCallable;

/** The only Ignite job that members run on each other. Takes bytes, and returns bytes prefixed with a status byte. */
final class Question implements IgniteCallable<byte[]> {
    /** As in release 0.2, whose members may still send this class. */
    private static final long serialVersionUID = 3400916692927542150L;

    /** Under which a member's {@link ComputeGrid.Answers} stand in its node's own map. */
    static final String ANSWERS = "answers";

    private static final byte ANSWERED = 1;
    private static final byte FAILED = 0;
    private static final int MAX_REASON = 500;

    private final byte[] bytes;

    Question(byte[] bytes) {
        this.bytes = bytes;
    }

    @Override
    public byte[] call() throws InterruptedException, ExecutionException {
        Object answers = Ignition.localIgnite().cluster().nodeLocalMap().get(ANSWERS);
        return answers instanceof ComputeGrid.Answers known
                ? answeredBy(known).get()
                : failed("it is starting");
    }

    /** On a thread of its own: Ignite interrupts a job that is given up, and that would close the files of a store. */
    CompletableFuture<byte[]> answeredBy(ComputeGrid.Answers answers) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return reply(ANSWERED, requireSmall(answers.answer(requireSmall(bytes))));
                    } catch (IOException | RuntimeException e) {
                        return failed(String.valueOf(e.getMessage()));
                    }
                },
                Thread::startVirtualThread);
    }

    static byte[] requireSmall(byte[] message) throws IOException {
        if (message.length > ComputeGrid.MAX_BYTES) {
            throw new IOException(message.length + " bytes are more than a grid carries");
        }
        return message;
    }

    private static byte[] failed(String why) {
        return reply(FAILED, why.getBytes(StandardCharsets.UTF_8));
    }

    private static byte[] reply(byte kind, byte[] rest) {
        return ByteBuffer.allocate(1 + rest.length).put(kind).put(rest).array();
    }

    /** The answer in a reply. @throws IOException with what the member has said instead */
    static byte[] answer(byte[] reply) throws IOException {
        byte[] rest =
                requireSmall(Arrays.copyOfRange(reply, Math.min(1, reply.length), reply.length));
        if (reply.length == 0 || reply[0] != ANSWERED) {
            throw new IOException(
                    LogSanitizer.of(new String(rest, StandardCharsets.UTF_8), MAX_REASON));
        }
        return rest;
    }
}
