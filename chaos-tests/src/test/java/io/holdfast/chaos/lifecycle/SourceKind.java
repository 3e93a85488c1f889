package io.holdfast.chaos.lifecycle;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.base.Joiner;
import com.google.common.io.MoreFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** How each kind of source keeps {@link Data} in a folder. */
enum SourceKind {
    FILES {
        @Override
        String source(Path folder) {
            return folder.toString();
        }

        @Override
        void write(Path folder, Data data) throws IOException {
            for (Map.Entry<String, String> entry : files(data).entrySet()) {
                Path file = folder.resolve(entry.getKey());
                if (!Files.exists(file) || !Files.readString(file, ISO_8859_1).equals(entry.getValue())) {
                    Files.writeString(file, entry.getValue(), ISO_8859_1);
                }
            }
        }

        @Override
        String read(Path folder) throws IOException {
            Map<String, String> found = new TreeMap<>();
            for (Path file : MoreFiles.listFiles(folder)) {
                found.put(file.getFileName().toString(), Files.readString(file, ISO_8859_1));
            }
            return found.toString();
        }

        @Override
        List<String> overwrite(Path folder) {
            return List.of("--target", target(folder), "--overwrite", "changed");
        }

        @Override
        String contents(Data data) {
            return files(data).toString();
        }
    },
    DISK {
        @Override
        String source(Path folder) {
            return "disk://" + folder.resolve("disk.raw");
        }

        @Override
        void write(Path folder, Data data) throws IOException {
            Files.writeString(folder.resolve("disk.raw"), contents(data), ISO_8859_1);
        }

        @Override
        String read(Path folder) throws IOException {
            return Files.readString(folder.resolve("disk.raw"), ISO_8859_1);
        }

        @Override
        String contents(Data data) {
            return data.writes().stream().map(SourceKind::randomBlock).collect(Collectors.joining());
        }

        @Override
        String trace(int write) {
            return randomBlock(write).substring(0, 32);
        }
    },
    SQLITE {
        @Override
        String source(Path folder) {
            return "sqlite://" + folder.resolve("wiki.db");
        }

        @Override
        String target(Path folder) {
            return source(folder) + "?trusted";
        }

        @Override
        void write(Path folder, Data data) throws IOException {
            Commands.system("sqlite3", folder.resolve("wiki.db"), insert(data));
        }

        @Override
        String read(Path folder) throws IOException {
            return Commands.system("sqlite3", folder.resolve("wiki.db"), SELECT);
        }
    },
    /** Restored as the dump's files. */
    MARIADB {
        @Override
        String source(Path folder) {
            return "mariadb://crm";
        }

        @Override
        String target(Path folder) {
            return folder.toString();
        }

        @Override
        void write(Path folder, Data data) throws IOException {
            SourceServers.mariaDb(
                    folder,
                    "USE crm; CREATE TABLE IF NOT EXISTS writes (n int PRIMARY KEY, note text); INSERT IGNORE INTO writes VALUES "
                            + rows(data));
        }

        @Override
        List<String> overwrite(Path folder) {
            return List.of("--target", source(folder) + "?trusted", "--overwrite");
        }

        @Override
        String readSource(Path folder) throws IOException {
            return SourceServers.mariaDb(folder, "USE crm; " + SELECT);
        }

        @Override
        String read(Path folder) throws IOException {
            return Pattern.compile("\\((\\d+),'")
                    .matcher(Files.readString(folder.resolve("dump.sql")))
                    .results()
                    .map(row -> row.group(1))
                    .collect(Collectors.joining("\n"));
        }
    },

    /** A running guest, so that backups read only the changed blocks. Each write marks the block of its number. */
    LIBVIRT {
        @Override
        String source(Path folder) {
            return "libvirt://guest";
        }

        @Override
        String target(Path folder) {
            return DISK.target(folder) + "?disk:vda";
        }

        @Override
        void write(Path folder, Data data) throws IOException {
            for (int write : data.writes()) {
                Path written = folder.resolve("written" + write);
                if (!Files.exists(written)) {
                    SourceServers.guestIo(folder, "write -P 1 %d 512".formatted(write * GUEST_BLOCK));
                    Files.createFile(written);
                }
            }
        }

        @Override
        String read(Path folder) throws IOException {
            List<Long> marked = new ArrayList<>();
            try (RandomAccessFile disk =
                    new RandomAccessFile(folder.resolve("disk.raw").toFile(), "r")) {
                for (long at = 0; at < disk.length(); at += GUEST_BLOCK) {
                    disk.seek(at);
                    if (disk.read() != 0) {
                        marked.add(at / GUEST_BLOCK);
                    }
                }
            }
            return Joiner.on('\n').join(marked);
        }
    },

    /** A pushed method. Restored as files. */
    RCLONE {
        @Override
        String source(Path folder) {
            return "rclone://drive:" + folder.getFileName();
        }

        @Override
        String target(Path folder) {
            return folder.toString();
        }

        @Override
        void write(Path folder, Data data) throws IOException {
            FILES.write(folder, data);
        }

        @Override
        String read(Path folder) throws IOException {
            return FILES.read(folder);
        }

        @Override
        String contents(Data data) {
            return FILES.contents(data);
        }
    },

    POSTGRES {
        @Override
        String source(Path folder) {
            return "pgbase://main";
        }

        @Override
        String target(Path folder) {
            return "pgbase://" + new Postgres(folder).data() + "?trusted";
        }

        @Override
        void write(Path folder, Data data) throws IOException {
            new Postgres(folder).sql(insert(data));
        }

        @Override
        String read(Path folder) throws IOException {
            return new Postgres(folder).queryStopped(SELECT);
        }

        @Override
        String readSource(Path folder) throws IOException {
            return new Postgres(folder).sql(SELECT);
        }

        @Override
        List<String> overwrite(Path folder) {
            return List.of("--target", target(folder), "--until", "latest");
        }
    };

    /** Twice as many as ransomware detection needs. */
    private static final int DOCUMENTS = 40;

    private static final int GUEST_BLOCK = 16 << 10;

    static final String SELECT = "SELECT n FROM writes ORDER BY n";

    /** The value of {@code --source}. */
    abstract String source(Path folder);

    /** The value of {@code --target}. */
    String target(Path folder) {
        return source(folder);
    }

    /** The options of a restore over the source. */
    List<String> overwrite(Path folder) {
        return List.of("--target", target(folder), "--overwrite");
    }

    abstract void write(Path folder, Data data) throws IOException;

    /** All bytes or rows of a restored copy. */
    abstract String read(Path folder) throws IOException;

    /** As {@link #read}, of the source itself, while its server runs. */
    String readSource(Path folder) throws IOException {
        return read(folder);
    }

    /** Bytes that show a write in any form of its source: files, pages, a dump or a log. */
    String trace(int write) {
        return note(write);
    }

    /** The result of {@link #read} for a true copy of this data. */
    String contents(Data data) {
        return Joiner.on('\n').join(data.writes());
    }

    private static String insert(Data data) {
        return "CREATE TABLE IF NOT EXISTS writes (n int PRIMARY KEY, note text); INSERT INTO writes VALUES %s ON CONFLICT DO NOTHING"
                .formatted(rows(data));
    }

    /** Each row has its note twice, since a page of a log may end within one. */
    private static String rows(Data data) {
        return data.writes().stream()
                .map(write -> "(%d, '%s')".formatted(write, note(write).repeat(2)))
                .collect(Collectors.joining(", "));
    }

    private static String note(int write) {
        return "<write " + write + ">";
    }

    private static Map<String, String> files(Data data) {
        Map<String, String> files = new TreeMap<>();
        data.writes().forEach(write -> files.put("note" + write + ".txt", note(write)));
        for (int i = 0; i < DOCUMENTS; i++) {
            int number = data.edition() * DOCUMENTS + i;
            files.put(
                    "document" + i + ".txt",
                    data.encrypted()
                            ? randomBlock(number)
                            : "document %06d\n".formatted(number).repeat(500));
        }
        return files;
    }

    private static String randomBlock(int seed) {
        byte[] bytes = new byte[8192];
        new SplittableRandom(seed).nextBytes(bytes);
        return new String(bytes, ISO_8859_1);
    }
}
