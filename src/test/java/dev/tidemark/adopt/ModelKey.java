package dev.tidemark.adopt;

import dev.tidemark.event.Fields;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.SourceEntry;
import dev.tidemark.livelog.SourceKey;
import dev.tidemark.livelog.SourceTrim;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A Redis stream as far as polls see it: entries, counters, groups. Deleting or copying it is the test's business. */
final class ModelKey {
    final NavigableMap<Position, SourceEntry> entries = new TreeMap<>();
    final Set<String> groups = new TreeSet<>();
    /** False for Redis 6.2. */
    boolean counts;

    /** All entries that were ever added. */
    final List<SourceEntry> log = new ArrayList<>();
    /** Those that were deleted one by one, which Redis 6.2 tells nobody. */
    final Set<SourceEntry> deletedOnes = new HashSet<>();

    long added;
    Position last = Position.ZERO;
    Position deleted = Position.ZERO;

    ModelKey(boolean counts) {
        this.counts = counts;
    }

    /** The key as a dump or a replica has it. */
    ModelKey copy() {
        ModelKey copy = new ModelKey(counts);
        copy.entries.putAll(entries);
        copy.groups.addAll(groups);
        copy.added = added;
        copy.last = last;
        copy.deleted = deleted;
        copy.log.addAll(log);
        copy.deletedOnes.addAll(deletedOnes);
        return copy;
    }

    /** Redis 7 counts from the entries that it finds in the files of Redis 6.2. */
    void upgrade() {
        if (!counts) {
            counts = true;
            added = entries.size();
        }
    }

    SourceEntry add(Position id, String value) {
        SourceEntry entry = new SourceEntry(
                id,
                Fields.toJson(List.of("n".getBytes(StandardCharsets.UTF_8), value.getBytes(StandardCharsets.UTF_8))));
        entries.put(id, entry);
        log.add(entry);
        last = id;
        added++;
        return entry;
    }

    void trim(int length) {
        while (entries.size() > length) {
            entries.pollFirstEntry();
        }
    }

    void delete(Position id) {
        deleted = Position.max(deleted, id);
        deletedOnes.add(entries.remove(id));
    }

    SourceKey.Page page(Position from, int count) {
        List<SourceEntry> all = List.copyOf(entries.tailMap(from, true).values());
        return new SourceKey.Page(all.subList(0, Math.min(count, all.size())), all.size() >= count, "");
    }

    /**
     * Trims by count and by W, as Redis's script does without other consumer groups.
     *
     * @param removes told of each entry before it goes
     */
    SourceTrim.Outcome trim(SourceTrim trim, Consumer<SourceEntry> removes) {
        if (!groups.contains(trim.group()) && !(trim.createGroup() && entries.containsKey(trim.watermark()))) {
            return new SourceTrim.Outcome(false, 0, false, Position.ZERO, "", List.of());
        }
        groups.add(trim.group());
        long removed = 0;
        while (entries.size() > trim.keepEntries() && entries.firstKey().isBefore(trim.watermark())) {
            removes.accept(entries.firstEntry().getValue());
            entries.pollFirstEntry();
            removed++;
        }
        return new SourceTrim.Outcome(true, removed, false, trim.watermark(), "", List.of());
    }

    SourceKey answer(@Nullable Position anchor, int count) {
        Position from = anchor == null ? Position.ZERO : anchor;
        var older = entries.lowerEntry(from);
        return new SourceKey(
                entries.size(),
                last,
                counts ? added : SourceKey.UNKNOWN,
                counts ? deleted : null,
                page(from, count),
                older == null ? null : older.getValue(),
                groups.stream()
                        .map(name -> new SourceKey.Group(name, Position.ZERO))
                        .toList());
    }
}
