package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ClientVisibleFrames;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.Samples;
import io.holdfast.chunk.StoreException;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** Damage in the packs of a store's folder, and another store that mends it. */
final class DamagedPacks {
    private DamagedPacks() {}

    /** The pack that has a frame. */
    static Path packOf(Path folder, byte[] frame) throws IOException {
        try (var packs = Files.list(folder.resolve("packs"))) {
            for (Path pack : packs.filter(p -> p.toString().endsWith(".pack")).toList()) {
                if (indexOf(Files.readAllBytes(pack), frame) >= 0) {
                    return pack;
                }
            }
        }
        throw new AssertionError("no pack has it");
    }

    private static int indexOf(byte[] all, byte[] part) {
        for (int at = 0; at + part.length <= all.length; at++) {
            if (Arrays.equals(all, at, at + part.length, part, 0, part.length)) {
                return at;
            }
        }
        return -1;
    }

    /** Changes a bit in the midst of a frame, where it lies. */
    static void flipByteOf(Path folder, byte[] frame) throws IOException {
        Path pack = packOf(folder, frame);
        byte[] bytes = Files.readAllBytes(pack);
        bytes[indexOf(bytes, frame) + frame.length / 2] ^= 1;
        Files.write(pack, bytes);
    }

    /** Mends one store from another one, which leaves out what it lacks or has damaged. */
    static FrameRepairer mender(ChunkStore here, ChunkStore there) {
        return new FrameRepairer(
                here,
                (ids, sink) -> {
                    for (ChunkId id : ids) {
                        try {
                            sink.accept(there.read(id));
                        } catch (StoreException.Corrupt | StoreException.Missing e) {
                            // Left out.
                        }
                    }
                },
                _ -> FrameRepairer.Budget.unlimited(here));
    }

    /** Nodes that each name the one before, from a chunk up to a PIECE: what a stolen client may commit. */
    static List<byte[]> chain(int levels) {
        try (ChunkSealer sealer = Samples.sealer()) {
            ChunkSealer.Sealed top = sealer.data(new byte[] {1}, 0, 1);
            List<byte[]> frames = new ArrayList<>(List.of(top.frame()));
            for (int level = 0; level < levels; level++) {
                top = sealer.node(new byte[] {1}, List.of(top.reference().id()));
                frames.add(top.frame());
            }
            frames.add(Samples.piece(top.reference()).frame());
            return frames;
        }
    }

    /** Counts the calls of a method, of the store or of what it lends. */
    static <T> T counting(Class<T> type, T store, String name, AtomicInteger calls) {
        InvocationHandler counter = (_, method, arguments) -> {
            if (method.getName().equals(name)) {
                calls.incrementAndGet();
            }
            try {
                Object answer = method.invoke(store, arguments);
                return answer instanceof ClientVisibleFrames.Frames lent
                        ? counting(ClientVisibleFrames.Frames.class, lent, name, calls)
                        : answer;
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            }
        };
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, counter));
    }
}
