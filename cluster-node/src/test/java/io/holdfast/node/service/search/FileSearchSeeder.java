package io.holdfast.node.service.search;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.config.ClientKeysFile;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestWriter;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.Timestamp;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.node.config.MbrNodeBootstrap;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeStoreBinding;
import io.holdfast.node.init.ResourceSeedFile;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Uuid7;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Makes what {@code ops/bench/find} searches: hourly backups of one client, sealed into the store of a stopped node. A folder has a
 * hundred files. From one backup to the next, a tenth of the files change or are renamed in one folder of a hundred. The files have
 * names, sizes and times by chance, and are all hole: a search reads no content.
 */
public final class FileSearchSeeder {
    private static final int WIDTH = 100;
    private static final List<String> KINDS = List.of(
            "Invoice-%x.pdf",
            "IMG_%x.jpg",
            "report %x.docx",
            "%x.eml",
            "payroll-%x.xlsx",
            "lib%x.so",
            "Test%x.java",
            "notes-%x.txt",
            "%x.log",
            "Übersicht %x.ods");

    private final ManifestWriter manifest;
    private final Reference[] folders;

    private FileSearchSeeder(ManifestWriter manifest, int files) {
        this.manifest = manifest;
        this.folders = new Reference[Math.ceilDiv(files, WIDTH)];
    }

    /** CLUSTER-FOLDER CLIENT FILES BACKUPS. */
    public static void main(String[] args) throws Exception {
        Path cluster = Path.of(args[0]);
        ClientKeys keys = ClientKeysFile.load(cluster.resolve("agents/" + args[1] + "-local/identity"));
        DeviceResource device = ResourceSeedFile.read(cluster.resolve("resources.json")).stream()
                .filter(r -> r.type() == Resource.Type.DEVICE)
                .map(DeviceResource::of)
                .findFirst()
                .orElseThrow();
        String location =
                device.storage() + "?WRITE:IP:" + device.ip() + ",dedupe?" + device.location() + "/" + keys.client();
        String catalog =
                MbrNodeBootstrap.readUnverified(cluster.resolve("mbr.json")).defaultCatalog();
        UUID session = UUID.randomUUID();
        Random random = new Random(1);
        try (FolderChunkStore store = FolderChunkStore.open(
                        new NodeStoreBinding(NodeConfig.load(cluster.resolve("nodes/l1/node.yml"))).storeFolder(),
                        FolderChunkStore.Options.DEFAULT);
                ChunkSealer sealer = new ChunkSealer(keys)) {
            FileSearchSeeder tree = new FileSearchSeeder(
                    new ManifestWriter((plain, children) -> {
                        ChunkSealer.Sealed node = sealer.node(plain, children);
                        store.append(session, node.frame(), 0, node.frame().length);
                        return node.reference();
                    }),
                    Integer.parseInt(args[2]));
            for (int age = Integer.parseInt(args[3]); age > 0; age--) {
                long millis = System.currentTimeMillis() - Duration.ofHours(age).toMillis();
                UUID job = Uuid7.of(millis, random);
                CatalogRecord row = new CatalogRecord(
                        JobPlanner.pieceIdFor(job),
                        keys.client(),
                        args[1],
                        "/srv",
                        "files/incremental",
                        "ada",
                        location,
                        millis * 1000,
                        Long.MAX_VALUE,
                        0,
                        catalog,
                        Map.of("files", args[2], "job", job.toString(), "epoch", "1.local"));
                store.commitPiece(
                        session,
                        PieceHeader.seal(row, job, false, Chunking.DEFAULT, tree.next(random), keys)
                                .frame());
            }
        }
    }

    /** The root of the next backup. */
    private Reference next(Random changes) throws IOException {
        List<ManifestEntry> top = new ArrayList<>();
        for (int from = 0; from < folders.length; from += WIDTH) {
            List<ManifestEntry> some = new ArrayList<>();
            for (int n = from; n < Math.min(folders.length, from + WIDTH); n++) {
                if (folders[n] == null || changes.nextInt(100) == 0) {
                    folders[n] = files(new Random(n), changes);
                }
                some.add(folder("project-%07d".formatted(n), folders[n]));
            }
            top.add(folder("team-%07d".formatted(from), manifest.writeDirectory(some)));
        }
        return manifest.writeRoot(folder("", manifest.writeDirectory(top)));
    }

    private Reference files(Random lasting, Random changes) throws IOException {
        SortedMap<byte[], ManifestEntry> files = new TreeMap<>(Arrays::compareUnsigned);
        for (int n = 0; n < WIDTH; n++) {
            byte[] name = KINDS.get(n % KINDS.size())
                    .formatted((n < 3 ? changes : lasting).nextInt())
                    .getBytes(UTF_8);
            Random facts = n < 10 ? changes : lasting;
            long size = 1L + facts.nextInt(1 << 20);
            Timestamp time = new Timestamp(1_600_000_000L + facts.nextInt(100_000_000), facts.nextInt(1_000_000_000));
            files.put(
                    name,
                    ManifestEntry.file(
                            name, attributes(time), size, 0, List.of(new ManifestEntry.Hole(0, size)), List.of(), 0));
        }
        return manifest.writeDirectory(List.copyOf(files.values()));
    }

    private static ManifestEntry folder(String name, Reference node) {
        return ManifestEntry.directory(name.getBytes(UTF_8), attributes(new Timestamp(0, 0)), node);
    }

    private static FileAttributes attributes(Timestamp modified) {
        return new FileAttributes(0755, 0, 0, "root", "root", modified, 0, new TreeMap<>());
    }
}
