package dev.tidemark.cli.terminal;

import java.time.DateTimeException;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.TemporalAdjusters;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.time.zone.ZoneRulesProvider;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A zone in the form of POSIX, such as {@code CET-1CEST,M3.5.0,M10.5.0/3}: an offset west of UTC, and the month, week,
 * weekday and time at which summer time begins and ends. Java takes new rules only from a provider.
 */
final class PosixZone extends ZoneRulesProvider {
    private static final String NAME = "(?:[A-Za-z]{3,}|<[\\w+-]+>)";
    private static final String TIME = "[+-]?\\d{1,3}(?::\\d\\d){0,2}";
    private static final String CHANGE = "M\\d\\d?\\.[1-5]\\.[0-6](?:/" + TIME + ")?";
    private static final Pattern FORM = Pattern.compile(NAME + "(?<winter>" + TIME + ")(?:" + NAME + "(?<summer>" + TIME
            + ")?,(?<begin>" + CHANGE + "),(?<end>" + CHANGE + "))?");
    private static final int FIRST_YEAR = 1970;
    private static final int LAST_YEAR = 2100;

    private final String id = "Posix/" + UUID.randomUUID();
    private final ZoneRules rules;

    private PosixZone(ZoneRules rules) {
        this.rules = rules;
    }

    /** Returns null for any other text. */
    static @Nullable ZoneId parseOrNull(String text) {
        Matcher parts = FORM.matcher(text);
        try {
            return parts.matches() ? of(parts) : null;
        } catch (DateTimeException | IllegalArgumentException outOfRange) {
            return null;
        }
    }

    private static ZoneId of(Matcher parts) {
        ZoneOffset winter = ZoneOffset.ofTotalSeconds(-seconds(parts.group("winter")));
        if (parts.group("begin") == null) {
            return winter;
        }
        ZoneOffset summer = ZoneOffset.ofTotalSeconds(
                parts.group("summer") == null ? winter.getTotalSeconds() + 3_600 : -seconds(parts.group("summer")));
        List<ZoneOffsetTransition> changes = new ArrayList<>();
        for (int year = FIRST_YEAR; year <= LAST_YEAR; year++) {
            changes.add(ZoneOffsetTransition.of(moment(parts.group("begin"), year), winter, summer));
            changes.add(ZoneOffsetTransition.of(moment(parts.group("end"), year), summer, winter));
        }
        Collections.sort(changes);
        PosixZone zone =
                new PosixZone(ZoneRules.of(winter, changes.get(0).getOffsetBefore(), List.of(), changes, List.of()));
        registerProvider(zone);
        return ZoneId.of(zone.id);
    }

    private static LocalDateTime moment(String change, int year) {
        String[] parts = change.substring(1).split("[./]", -1);
        int week = Integer.parseInt(parts[1]);
        DayOfWeek day = DayOfWeek.SUNDAY.plus(Integer.parseInt(parts[2]));
        return LocalDate.of(year, Integer.parseInt(parts[0]), 1)
                .with(TemporalAdjusters.dayOfWeekInMonth(week == 5 ? -1 : week, day))
                .atStartOfDay()
                .plusSeconds(seconds(parts.length > 3 ? parts[3] : "2"));
    }

    private static int seconds(String time) {
        String[] parts = (time.replaceFirst("^[+-]", "") + ":0:0").split(":", -1);
        int seconds = 3_600 * Integer.parseInt(parts[0]) + 60 * Integer.parseInt(parts[1]) + Integer.parseInt(parts[2]);
        return time.startsWith("-") ? -seconds : seconds;
    }

    @Override
    protected Set<String> provideZoneIds() {
        return Set.of(id);
    }

    @Override
    protected ZoneRules provideRules(String zoneId, boolean forCaching) {
        return rules;
    }

    @Override
    protected NavigableMap<String, ZoneRules> provideVersions(String zoneId) {
        return new TreeMap<>(Map.of(id, rules));
    }
}
