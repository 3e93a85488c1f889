package io.holdfast.importers.foreign;

import com.fasterxml.jackson.databind.JsonNode;
import io.holdfast.importers.ForeignBackup;
import java.io.File;
import java.io.IOException;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Lists the archives of a borg repository, through borg 1.2. */
public final class BorgRepository {
    private BorgRepository() {}

    /**
     * Returns the archives, oldest first, without the checkpoints of unfinished ones. {@code environment} is added to the
     * inherited one.
     */
    public static List<ForeignBackup> list(String repository, Map<String, String> environment) throws IOException {
        return list("borg", repository, environment);
    }

    /** Lists the archives with the given borg executable. */
    public static List<ForeignBackup> list(String program, String repository, Map<String, String> environment)
            throws IOException {
        Map<String, String> variables = new HashMap<>(environment);
        variables.put("BORG_REPO", repository);
        variables.put("TZ", "UTC"); // borg prints local times without an offset
        if (!isSet("BORG_PASSPHRASE", variables) && !isSet("BORG_PASSCOMMAND", variables)) {
            variables.put("BORG_PASSPHRASE", ""); // otherwise borg prompts on the terminal
        }
        if (!isSet("BORG_UNKNOWN_UNENCRYPTED_REPO_ACCESS_IS_OK", variables)) {
            variables.put("BORG_UNKNOWN_UNENCRYPTED_REPO_ACCESS_IS_OK", "yes");
        }
        // Even a reader rebuilds an index that looks stale, so the lock is bypassed only where borg
        // cannot write.
        File folder = new File(repository);
        boolean readOnly = folder.isDirectory() && !folder.canWrite();
        String locking = readOnly ? "--bypass-lock" : "--lock-wait=30";
        ForeignProgram borg = new ForeignProgram(
                List.of(program, locking),
                variables,
                "the borg repository " + repository,
                "Check its location and passphrase with 'borg list', and answer any question that asks; if they are right, run 'borg check'.");
        List<ForeignBackup> backups = new ArrayList<>();
        for (JsonNode archive : borg.runJson("list", "--json", "--sort-by=timestamp", "--format={hostname}")
                .path("archives")) {
            String name = archive.path("name").asText();
            backups.add(new ForeignBackup(
                    "borg/" + archive.path("id").asText(),
                    name,
                    archive.path("hostname").asText(),
                    LocalDateTime.parse(archive.path("time").asText(), DateTimeFormatter.ISO_DATE_TIME)
                            .toInstant(ZoneOffset.UTC),
                    List.of("/"),
                    readOnly
                            ? sink -> BorgArchiveReader.readWithoutLock(borg, name, sink)
                            : sink -> BorgArchiveReader.read(borg, name, sink)));
        }
        return backups;
    }

    private static boolean isSet(String name, Map<String, String> variables) {
        return variables.containsKey(name) || System.getenv(name) != null;
    }
}
