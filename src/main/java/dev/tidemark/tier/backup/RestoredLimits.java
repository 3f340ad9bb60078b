package dev.tidemark.tier.backup;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.FileRule;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.RetentionRules;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.tier.NameList;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** A backup keeps the events that retention has removed since, so a restored stream may exceed its limits. Calls block. */
public final class RestoredLimits {
    private RestoredLimits() {}

    /** A record without its size limit, for a server that must keep all that the backup has. */
    static StreamRecord withoutSizeLimit(StreamRecord record) {
        if (record.deleted() || record.id().name().isHidden()) {
            return record;
        }
        Map<Setting, Object> settings = new EnumMap<>(Setting.class);
        settings.putAll(record.settings());
        // Without a value of its own, the stream would follow the new server's default.
        settings.put(Setting.ARCHIVE_MAX_BYTES, Units.NONE);
        return record.withSettings(settings);
    }

    /**
     * Warnings that name the restored streams whose own limits remove files at the first start.
     *
     * @param root the directory of the restored archives
     */
    public static List<String> warnings(Path root, long nowMs) throws IOException {
        Map<Setting, NameList> names = new EnumMap<>(Setting.class);
        try (Archive archives = new Archive(root, Restore.LIMITS)) {
            for (StreamRecord record : new StreamRecords(root).listReadOnly().streams()) {
                RetentionRules rules = RetentionRules.of(StreamSettings.DEFAULT.givingWayTo(record.settings()), nowMs);
                if (!rules.olderThan().equals(Position.ZERO)) {
                    addIfPruned(
                            names,
                            Setting.ARCHIVE_MAX_AGE,
                            archives,
                            record,
                            new RetentionRules(Units.NONE, rules.olderThan()));
                }
                if (rules.bytesMax() != Units.NONE) {
                    addIfPruned(
                            names,
                            Setting.ARCHIVE_MAX_BYTES,
                            archives,
                            record,
                            new RetentionRules(rules.bytesMax(), Position.ZERO));
                }
            }
        }
        return warnings(names);
    }

    private static void addIfPruned(
            Map<Setting, NameList> names, Setting limit, Archive archives, StreamRecord record, RetentionRules rules) {
        long events = archives.stream(record)
                .eventsBeyond(rules, record.erasure().horizon().events());
        archives.release(record.id());
        if (events > 0) {
            names.computeIfAbsent(limit, none -> new NameList())
                    .add(record.id().name() + " (" + events + (events == 1 ? " event)" : " events)"));
        }
    }

    /** The age limits that remove a stream's first event. {@code archive_max_age} spares the newest day or hour. */
    public static List<Setting> agesExceeded(
            StreamSettings settings, FileRule files, Position first, Position last, long nowMs) {
        List<Setting> limits = new ArrayList<>();
        if (first.isBefore(RetentionRules.of(settings, nowMs).olderThan())
                && files.fileOf(first) < files.fileOf(last)) {
            limits.add(Setting.ARCHIVE_MAX_AGE);
        }
        if (settings.erasesByAge() && first.ms() < settings.agedBeforeMs(nowMs)) {
            limits.add(Setting.EVENT_MAX_AGE);
        }
        return limits;
    }

    static List<String> warnings(Map<Setting, NameList> names) {
        return names.entrySet().stream()
                .map(limit -> warning(limit.getKey(), limit.getValue()))
                .toList();
    }

    private static String warning(Setting limit, NameList names) {
        String option = limit == Setting.ARCHIVE_MAX_BYTES ? "--no-size-limits" : "--no-age-limits";
        return "at the first start, " + limit.key() + " prunes the oldest events of " + names
                + ". To keep them, restore with " + option;
    }
}
