package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.common.LogSanitizer;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Decides who owns a restored file. A piece keeps name and number of each user and group, and another system may give
 * the same name another number. The name wins; the job's log says so once for each name. Thread-safe.
 *
 * <p>The backup's number stays when the backup has no name, when this system lacks the name, and when the job order says
 * {@code numeric-owners}. It also stays when either number is 0: root keeps its files, and gets no setuid program of
 * somebody else. The entries of ACLs are mapped likewise.
 */
final class OwnerMapper {
    /** The piece may be malicious: names that cost memory and a look-up are bounded in count and length. */
    static final int MAX_NAMES = 20_000;

    private static final int MAX_NAME_CHARS = 256;

    private final boolean numericOwners;
    private final JobMonitor monitor;
    private final Map<Owner, Integer> localIds = new ConcurrentHashMap<>();
    private final Map<Owner, Boolean> takenNumbers = new ConcurrentHashMap<>();
    private final AtomicBoolean warnedCacheFull = new AtomicBoolean();

    /** A user or a group, as the backup knew it. */
    private record Owner(SystemAccounts accounts, String name, int number) {}

    OwnerMapper(boolean numericOwners, JobMonitor monitor) {
        this.numericOwners = numericOwners;
        this.monitor = monitor;
    }

    /** The number of a file's user on this system. */
    int uid(FileAttributes file) {
        return shouldMapByName(file.user(), file.uid())
                ? localId(new Owner(SystemAccounts.USERS, file.user(), file.uid()))
                : file.uid();
    }

    /** The number of a file's group on this system. */
    int gid(FileAttributes file) {
        return shouldMapByName(file.group(), file.gid())
                ? localId(new Owner(SystemAccounts.GROUPS, file.group(), file.gid()))
                : file.gid();
    }

    /** The extended attributes that a file gets on this system. */
    SortedMap<String, byte[]> xattrs(FileAttributes file) {
        return PosixAcls.mapped(file.xattrs(), this::aclId);
    }

    private Optional<Integer> aclId(SystemAccounts accounts, String name, int number) {
        if (!shouldMapByName(name, number)) {
            return Optional.of(number);
        }
        Owner owner = new Owner(accounts, name, number);
        int id = localId(owner);
        boolean isSomebodyElse = id == number
                && (!localIds.containsKey(owner) || takenNumbers.computeIfAbsent(owner, this::isNumberTaken));
        return isSomebodyElse ? Optional.empty() : Optional.of(id);
    }

    private boolean isNumberTaken(Owner owner) {
        boolean isTaken;
        try {
            isTaken = owner.accounts().findId(owner.name()).isEmpty()
                    && owner.accounts().findName(owner.number()).isPresent();
        } catch (Posix.Failure _) {
            isTaken = true;
        }
        if (isTaken) {
            monitor.warn(
                    "%s %s is left out of ACLs: this system lacks the name, and its number would admit somebody else. Add the account, and restore again"
                            .formatted(owner.accounts().kind(), LogSanitizer.of(owner.name())));
        }
        return isTaken;
    }

    private boolean shouldMapByName(String name, int number) {
        return !numericOwners
                && number != 0
                && !name.isEmpty()
                && name.length() <= MAX_NAME_CHARS
                && name.indexOf('\0') < 0;
    }

    private int localId(Owner owner) {
        Integer known = localIds.get(owner);
        if (known != null) {
            return known;
        }
        if (localIds.size() < MAX_NAMES) {
            return localIds.computeIfAbsent(owner, this::lookUp);
        }
        if (warnedCacheFull.compareAndSet(false, true)) {
            monitor.warn(
                    "the backup names more than %s users and groups: the others keep the numbers of the backup. Restore folder by folder"
                            .formatted(MAX_NAMES));
        }
        return owner.number();
    }

    private int lookUp(Owner owner) {
        String who = owner.accounts().kind() + " " + LogSanitizer.of(owner.name());
        String was = Integer.toUnsignedString(owner.number());
        try {
            int here = owner.accounts().findId(owner.name()).orElse(owner.number());
            if (here != 0 && here != owner.number()) {
                monitor.say(who, "is " + Integer.toUnsignedString(here) + " here, and was " + was);
                return here;
            }
        } catch (Posix.Failure e) {
            monitor.warn(who + " cannot be looked up, and keeps number " + was + ": " + e.reason());
        }
        return owner.number();
    }
}
