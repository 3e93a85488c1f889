package io.holdfast.agent.service;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ClientVisibleFrames;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

/** A store that takes no frame until it is released; then it does as the one below. */
final class StuckStore {
    /** Somebody has sent a frame and waits. */
    final CountDownLatch asked = new CountDownLatch(1);

    /** Lets all go on, now and later. */
    final CountDownLatch released = new CountDownLatch(1);

    /** Whether each read fails, as when a bucket is away. */
    volatile boolean unreadable;

    final AtomicInteger reads = new AtomicInteger();

    private final class Frames extends ClientVisibleFrames.ForwardingFrames {
        Frames(ClientVisibleFrames.Frames lent) {
            super(lent);
        }

        @Override
        public byte[] read(ChunkId id) throws IOException {
            if (unreadable) {
                throw new IOException("nothing answers at the bucket");
            }
            reads.incrementAndGet();
            return super.read(id);
        }

        @Override
        public int append(byte[] frame, int offset, int length) throws IOException {
            asked.countDown();
            try {
                released.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException();
            }
            return super.append(frame, offset, length);
        }
    }

    ChunkStore over(ChunkStore store) {
        return (ChunkStore) Proxy.newProxyInstance(
                StuckStore.class.getClassLoader(), new Class<?>[] {ChunkStore.class}, (proxy, method, args) -> {
                    try {
                        Object answer = method.invoke(store, args);
                        return answer instanceof ClientVisibleFrames.Frames lent ? new Frames(lent) : answer;
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }
}
