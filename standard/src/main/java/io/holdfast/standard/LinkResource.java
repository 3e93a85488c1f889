package io.holdfast.standard;

import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The typed view of the resource of type {@code link}: how fast a site may replicate chunks to the other one, all its stores together.
 *
 * @param rate bytes per second outside office hours; empty for no limit
 * @param office when another rate applies
 */
public record LinkResource(Optional<Long> rate, Optional<OfficeHours> office) {
    /** The name of the cluster's only link resource. */
    public static final String NAME = "dr";

    /** The default for a cluster without a link resource. */
    public static final LinkResource UNLIMITED = new LinkResource(Optional.empty(), Optional.empty());

    static final List<String> FIELDS = List.of("rate", "officeRate", "officeHours", "officeDays", "zone");

    /** In bytes per second. A lower rate probably lacks its unit, and one large chunk would outlast the peer's session. */
    private static final long MIN_RATE = 100_000;

    /**
     * The weekly hours during which a different rate limit applies.
     *
     * @param rate bytes per second
     * @param days the days on which {@code hours} begin; at least one
     */
    public record OfficeHours(long rate, BackupWindow hours, Set<DayOfWeek> days, ZoneId zone) {
        public OfficeHours {
            days = Set.copyOf(days);
        }

        /** The starts of office hours, from the day before {@code time} to a week after it. */
        private Stream<ZonedDateTime> startTimesAround(Instant time) {
            LocalDate today = LocalDate.ofInstant(time, zone);
            return today.minusDays(1)
                    .datesUntil(today.plusDays(8))
                    .filter(day -> days.contains(day.getDayOfWeek()))
                    .map(day -> day.atTime(hours.opens()).atZone(zone));
        }

        private boolean includes(Instant time) {
            return startTimesAround(time)
                    .anyMatch(start -> !time.isBefore(start.toInstant())
                            && time.isBefore(hours.end(start).toInstant()));
        }
    }

    public boolean isOfficeTime(Instant time) {
        return office.filter(hours -> hours.includes(time)).isPresent();
    }

    /** Bytes per second at this time; empty for no limit. */
    public Optional<Long> rateAt(Instant time) {
        return isOfficeTime(time) ? office.map(OfficeHours::rate) : rate;
    }

    /** When office hours next begin or end; empty without them. */
    public Optional<Instant> nextChange(Instant after) {
        return office.flatMap(hours -> hours.startTimesAround(after)
                .flatMap(start -> Stream.of(start, hours.hours().end(start)))
                .map(ZonedDateTime::toInstant)
                .filter(after::isBefore)
                .findFirst());
    }

    public static LinkResource of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.LINK);
        if (!resource.name().equals(NAME)) {
            throw new FormatException(
                    "link name",
                    resource.name(),
                    NAME + ": a cluster has one link, and its rates apply in both directions");
        }
        Optional<Long> rate = info.optional("rate").map(text -> info.parse("rate", text, LinkResource::parseRate));
        if (info.optional("officeRate").isEmpty()) {
            for (String key : List.of("officeHours", "officeDays", "zone")) {
                if (info.optional(key).isPresent()) {
                    throw info.invalidField(
                            key,
                            info.required(key),
                            0,
                            "an officeRate (--office-rate) with it; or clear the hours, days and zone too");
                }
            }
            return new LinkResource(rate, Optional.empty());
        }
        return new LinkResource(
                rate,
                Optional.of(new OfficeHours(
                        info.parse("officeRate", LinkResource::parseRate),
                        info.parse(
                                "officeHours", info.optional("officeHours").orElse("08:00-18:00"), BackupWindow::parse),
                        info.parse(
                                "officeDays", info.optional("officeDays").orElse("mon-fri"), LinkResource::parseDays),
                        info.parse("zone", info.optional("zone").orElse("UTC"), TimeZoneParser::parse))));
    }

    static long parseRate(String text) {
        long rate = ByteSize.parseRate(text);
        if (rate < MIN_RATE) {
            throw new FormatException("rate", text, "at least 100kB per second, with its unit, as in 20MB or 100Mbit");
        }
        return rate;
    }

    /** Reads {@code mon-fri}, {@code sun-thu} or {@code Monday, Wednesday}. */
    private static Set<DayOfWeek> parseDays(String text) {
        Set<DayOfWeek> days = EnumSet.noneOf(DayOfWeek.class);
        for (String item : text.split(",", -1)) {
            String[] ends = item.split("[-–]| to ", 2);
            DayOfWeek day = parseDay(ends[0], text);
            DayOfWeek last = parseDay(ends[ends.length - 1], text);
            for (days.add(day); day != last; days.add(day)) {
                day = day.plus(1);
            }
        }
        return days;
    }

    private static DayOfWeek parseDay(String word, String text) {
        String start = Letters.lower(ParserSupport.trim(word));
        return Stream.of(DayOfWeek.values())
                .filter(day -> start.length() >= 3 && Letters.lower(day.name()).startsWith(start))
                .findFirst()
                .orElseThrow(() -> new FormatException("days", text, "days of the week, as in mon-fri or mon,wed,sat"));
    }

    private static String formatDays(Set<DayOfWeek> days) {
        List<String> ranges = new ArrayList<>();
        for (int first = 1; first <= 7; first++) {
            if (days.contains(DayOfWeek.of(first))) {
                int last = first;
                while (last < 7 && days.contains(DayOfWeek.of(last + 1))) {
                    last++;
                }
                ranges.add(dayAbbreviation(first) + (last == first ? "" : "-" + dayAbbreviation(last)));
                first = last;
            }
        }
        return String.join(",", ranges);
    }

    private static String dayAbbreviation(int day) {
        return Letters.lower(DayOfWeek.of(day).name().substring(0, 3));
    }

    public Resource toResource(UUID id) {
        Map<String, String> info = new TreeMap<>();
        rate.ifPresent(bytes -> info.put("rate", ByteSize.of(bytes)));
        office.ifPresent(hours -> {
            info.put("officeRate", ByteSize.of(hours.rate()));
            info.put("officeHours", hours.hours().toString());
            info.put("officeDays", formatDays(hours.days()));
            info.put(
                    "zone",
                    hours.zone().equals(ZoneOffset.UTC) ? "UTC" : hours.zone().getId());
        });
        return ResourceInfo.newResource(id, Resource.Type.LINK, NAME, info);
    }
}
