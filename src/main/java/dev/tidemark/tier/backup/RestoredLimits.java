package dev.tidemark.tier.backup;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.FileRule;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Finish;
import dev.tidemark.event.RetentionRules;
import dev.tidemark.event.chunk.Chunk;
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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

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
     * Warnings that name the restored streams whose limits remove files at the first start.
     *
     * @param root the directory of the restored archives
     * @param defaults the settings of the new server for streams without their own
     */
    public static List<String> warnings(Path root, StreamSettings defaults, long nowMs) throws IOException {
        Map<Setting, NameList> names = new EnumMap<>(Setting.class);
        try (Archive archives = new Archive(root, Restore.LIMITS)) {
            for (StreamRecord record : new StreamRecords(root).listReadOnly().streams()) {
                RetentionRules rules = RetentionRules.of(
                        (record.id().name().isHidden() ? StreamSettings.DEFAULT : defaults)
                                .givingWayTo(record.settings()),
                        nowMs);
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

    /**
     * The lifetime by which a server deletes a restored stream at its start; null if none does.
     *
     * @param last reads the stream's last event, if it has any
     * @param isWhole true if no gap follows that event. Otherwise only a finish counts as the end, because the stream
     *     may have had appends since the backup
     */
    public static @Nullable Setting lifetimeOver(
            StreamRecord record, Supplier<Chunk> last, boolean isWhole, long nowMs) {
        if (record.settings().get(Setting.EXPIRE_AT) instanceof Long atMs && atMs <= nowMs) {
            return Setting.EXPIRE_AT;
        }
        return record.settings().get(Setting.EXPIRE_AFTER) instanceof Long lifetimeMs
                        && lifetimeMs != Units.NONE
                        && record.lifeFromMs() <= nowMs - lifetimeMs
                        && endedMs(record, last, isWhole) <= nowMs - lifetimeMs
                ? Setting.EXPIRE_AFTER
                : null;
    }

    /**
     * The time of a stream's finish, or since when an adopted key is gone; {@link Long#MAX_VALUE} if the stream may
     * continue.
     *
     * @param isWhole true if any last event counts as the end
     */
    public static long endedMs(StreamRecord record, Supplier<Chunk> lastEvent, boolean isWhole) {
        if (record.adoption() != null) {
            return record.keyGoneMs() == 0 ? Long.MAX_VALUE : record.keyGoneMs();
        }
        if (record.id().generation().isAdopted()) {
            return record.lifeFromMs();
        }
        Chunk last = lastEvent.get();
        if (isWhole) {
            return last.count() == 0 ? 0 : last.position(last.count() - 1).ms();
        }
        Finish finish = last.count() == 0 ? null : Finish.of(last.event(last.count() - 1));
        return finish == null ? Long.MAX_VALUE : finish.id().ms();
    }

    static List<String> warnings(Map<Setting, NameList> names) {
        return names.entrySet().stream()
                .map(limit -> warning(limit.getKey(), limit.getValue()))
                .toList();
    }

    private static String warning(Setting limit, NameList names) {
        boolean deletes = limit == Setting.EXPIRE_AT || limit == Setting.EXPIRE_AFTER;
        String option = limit == Setting.ARCHIVE_MAX_BYTES ? "--no-size-limits" : "--no-age-limits";
        return "at the first start, " + limit.key() + (deletes ? " deletes " : " prunes the oldest events of ") + names
                + ". To keep them, restore with " + option;
    }
}
