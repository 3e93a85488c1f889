package io.holdfast.agent.files;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.PoolMap;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Backs up real trees into memory, and prints what each of two ways to spread them over a pool of three would cost: manifests at
 * every member, or a proof that passes ids from owner to owner. Run by {@code ops/bench/pool-cost}.
 */
public final class PoolCostBenchmark {
    private PoolCostBenchmark() {}

    /** @param args an empty folder for the agent's cache, then the trees */
    public static void main(String[] args) throws Exception {
        PoolMap map = PoolMap.of(
                1,
                Stream.of("l1", "l2", "l4")
                        .map(node -> new PoolMap.Member(node, Endpoint.of(node, 1)))
                        .toList(),
                PoolMap.RENDEZVOUS);
        System.out.println(
                "tree | files | stored bytes | of them manifests | ids that would be passed on | rounds of that");
        for (String tree : List.of(args).subList(1, args.length)) {
            TestJobs jobs = new TestJobs(Path.of(args[0]));
            BackupJob.Result made = jobs.backup(Path.of(tree), false, BackupJob.Hook.NONE);
            ChunkStore store = jobs.storage.store;
            long all = store.usage().frameBytes();
            long manifests = store.inventory().stream()
                    .filter(frame -> frame.kind() != FrameKind.DATA)
                    .mapToLong(ChunkStore.TailEntry::frameBytes)
                    .sum();
            long passed = 0;
            int rounds = 0;
            Set<ChunkId> seen = new HashSet<>();
            for (List<ChunkId> level = List.of(made.root()); !level.isEmpty(); rounds++) {
                List<ChunkId> next = new ArrayList<>();
                for (ChunkId id : level) {
                    byte[] frame = store.read(id);
                    String owner = map.owner(id.prefix(), Set.of()).node();
                    for (ChunkId child : Frame.parse(frame, 0, frame.length).children()) {
                        passed += map.isOwner(owner, child.prefix()) ? 0 : 1;
                        if (seen.add(child)) {
                            next.add(child);
                        }
                    }
                }
                level = next;
            }
            System.out.printf(
                    Locale.ROOT,
                    "%s | %,d | %,d | %.2f %% | %,d | %d%n",
                    tree,
                    made.files(),
                    all,
                    100.0 * manifests / all,
                    passed,
                    rounds);
        }
    }
}
