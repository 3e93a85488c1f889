package io.holdfast.standard;

import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The typed view of a resource of type {@code schedule}: when jobs start and at which level, or when
 * rehearsals do.
 *
 * @param name unique among schedules
 * @param cron when; with a window it names the days, and its time becomes the one at which the window opens
 * @param zone the zone in which {@code cron} and {@code window} are read
 * @param level of backup: {@code full} or {@code incremental} (a first one is full in any case), or
 *     {@link #REHEARSAL}
 * @param window over which the starts of its clients are spread
 * @param atOnce the concurrency limits that apply when one of its clients is due
 */
public record ScheduleResource(
        String name, CronSchedule cron, ZoneId zone, String level, Optional<BackupWindow> window, AtOnce atOnce) {
    /** The level of a schedule that starts rehearsals instead of a group's backups. */
    public static final String REHEARSAL = "rehearsal";

    static final List<String> FIELDS =
            List.of("cron", "zone", "level", "window", "perGroup", "perStorage", "perNetwork");

    /** Limits on concurrent backups per group, storage and network; {@link #ANY} means no limit. */
    public record AtOnce(int perGroup, int perStorage, int perNetwork) {
        /** No limit. */
        public static final int ANY = Integer.MAX_VALUE;

        public static final AtOnce UNLIMITED = new AtOnce(ANY, ANY, ANY);
    }

    public ScheduleResource {
        ResourceInfo.requireText("schedule name", name);
        if (requireLevel(level).equals(REHEARSAL) && (window.isPresent() || !atOnce.equals(AtOnce.UNLIMITED))) {
            throw new FormatException(
                    "schedule '" + name + "'", level, "a level of backups: rehearsals have no window and no limits");
        }
        if (window.isPresent()) {
            if (!cron.isOnceADay()) {
                throw new FormatException(
                        "cron of schedule '" + name + "'",
                        cron.text(),
                        "one start a day: with a window, it only names the days");
            }
            cron = cron.at(window.get().opens());
        }
    }

    public ScheduleResource(String name, CronSchedule cron, ZoneId zone, String level) {
        this(name, cron, zone, level, Optional.empty(), AtOnce.UNLIMITED);
    }

    /** Whether it starts rehearsals, not backups. */
    public boolean isOfRehearsals() {
        return level.equals(REHEARSAL);
    }

    /** Whether a backup window or a concurrency limit can delay jobs. */
    public boolean holdsBack() {
        return window.isPresent() || !atOnce.equals(AtOnce.UNLIMITED);
    }

    /** Whether this schedule has a shorter window or any lower concurrency limit than {@code other}. */
    public boolean isTighterThan(ScheduleResource other) {
        return window.filter(own -> other.window
                                .map(w -> own.length().compareTo(w.length()) < 0)
                                .orElse(true))
                        .isPresent()
                || atOnce.perGroup() < other.atOnce.perGroup()
                || atOnce.perStorage() < other.atOnce.perStorage()
                || atOnce.perNetwork() < other.atOnce.perNetwork();
    }

    public static ScheduleResource of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.SCHEDULE);
        Optional<BackupWindow> window =
                info.optional("window").map(text -> info.parse("window", text, BackupWindow::parse));
        return new ScheduleResource(
                resource.name(),
                info.parse(
                        "cron",
                        window.isPresent() ? info.optional("cron").orElse("@daily") : info.required("cron"),
                        CronSchedule::parse),
                info.parse("zone", info.optional("zone").orElse("UTC"), TimeZoneParser::parse),
                info.parse("level", info.optional("level").orElse("incremental"), ScheduleResource::requireLevel),
                window,
                new AtOnce(
                        parseLimit(info, "perGroup"), parseLimit(info, "perStorage"), parseLimit(info, "perNetwork")));
    }

    private static int parseLimit(ResourceInfo info, String key) {
        Optional<String> text = info.optional(key);
        if (text.isPresent() && !text.get().matches("[1-9][0-9]{0,5}")) {
            throw info.invalidField(key, text.get(), 0, "a number of backups, from 1 on");
        }
        return text.map(Integer::parseInt).orElse(AtOnce.ANY);
    }

    private static String requireLevel(String text) {
        if (!List.of("full", "incremental", REHEARSAL).contains(text)) {
            throw new FormatException("schedule level", text, "full, incremental or " + REHEARSAL);
        }
        return text;
    }

    public Resource toResource(UUID id) {
        Map<String, String> info = new TreeMap<>();
        info.put("cron", cron.text());
        info.put("zone", zone.equals(ZoneOffset.UTC) ? "UTC" : zone.getId());
        info.put("level", level);
        window.ifPresent(hours -> info.put("window", hours.toString()));
        Map.of("perGroup", atOnce.perGroup(), "perStorage", atOnce.perStorage(), "perNetwork", atOnce.perNetwork())
                .forEach((key, limit) -> {
                    if (limit != AtOnce.ANY) {
                        info.put(key, Integer.toString(limit));
                    }
                });
        return ResourceInfo.newResource(id, Resource.Type.SCHEDULE, name, info);
    }
}
