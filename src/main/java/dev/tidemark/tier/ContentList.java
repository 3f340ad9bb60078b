package dev.tidemark.tier;

import dev.tidemark.event.id.Position;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.zip.CRC32C;

/**
 * The list of what a backup or a tier should hold, so that a missing end or a missing folder shows. It is a lower
 * bound: the store may have newer objects, for example from an interrupted run or an older version. Calls block.
 *
 * <pre>
 * contents/&lt;epoch&gt;-&lt;n&gt;     the highest name counts
 * {"folder":"s/orders/04Kq…/","record":"stream/….json","segment":"log/….seg", …}  3fa2c1d0
 * {"entries":1}  77b1e09c
 * </pre>
 *
 * <p>Each line ends with a tab and its CRC32C, so damage costs only the lines that it touches. A tier's list counts
 * only while the owner that has stored it is the last one, because an older version deletes streams without changing it.
 *
 * @param object the list's name; empty if the store has none
 * @param entries by their folders
 * @param isDamaged true if entries may be missing
 */
public record ContentList(String object, Map<String, Entry> entries, boolean isDamaged) {
    public static final String ROOT = "contents/";
    public static final ContentList NONE = new ContentList("", Map.of(), false);

    /**
     * The newest objects of one stream's folder. Names are whole; a missing one is empty.
     *
     * @param text in a backup, a spare copy of the record's content; otherwise empty
     * @param cut in a backup, the newest cut of a spread stream
     * @param bytes in a backup, the size of the segments up to {@code segment}, by which a run notices one that was cut
     * @param end in a backup, the server's watermark, if its newest events were unreadable. In a tier, the end of moved
     *     files whose segments were lost before any list named them. Otherwise {@link Position#ZERO}
     * @param damaged in a backup, the segments that each run tries to replace, because they lack events
     */
    public record Entry(
            String folder,
            String record,
            String text,
            String segment,
            String cut,
            long bytes,
            Position end,
            List<String> damaged) {
        public Entry {
            damaged = List.copyOf(damaged);
        }

        /** An entry that has only the newest record and segment. */
        public Entry(String folder, String record, String segment) {
            this(folder, record, "", segment, "", 0, Position.ZERO, List.of());
        }

        public Entry withRecord(String name, String content) {
            return new Entry(folder, name, content, segment, cut, bytes, end, damaged);
        }

        /** The last event in the listed segment; {@link Position#ZERO} if there is none. */
        public Position through() {
            StreamObjects.Range range = StreamObjects.Range.of(segment);
            return range == null ? Position.ZERO : range.through();
        }
    }

    /** The newest list of a store; {@link #NONE} if there is none. */
    public static ContentList read(ObjectStore store) throws IOException {
        for (List<ObjectStore.Stored> all = store.list(ROOT); !all.isEmpty(); ) {
            ObjectStore.Stored newest = all.get(all.size() - 1);
            try {
                return parse(newest.name(), StreamObjects.text(store, newest));
            } catch (IOException e) {
                // The writer may have replaced the list meanwhile.
                all = store.list(ROOT);
                if (all.contains(newest)) {
                    throw e;
                }
            }
        }
        return NONE;
    }

    /**
     * The entries that still hold after the streams were listed. A tier's owner removes its list before it deletes a
     * stream, and later stores one without that stream.
     */
    ContentList stillIn(ObjectStore store) throws IOException {
        if (object.isEmpty() || !store.list(object).isEmpty()) {
            return this;
        }
        Map<String, Entry> both = new TreeMap<>(entries);
        both.keySet().retainAll(read(store).entries.keySet());
        return new ContentList(object, both, isDamaged);
    }

    /** The epoch of the owner that has stored the list; 0 in a backup. */
    long epoch() {
        return StreamObjects.epochOfRecord(object);
    }

    /** The part of the list for some folders. */
    public ContentList only(Predicate<Entry> wanted) {
        Map<String, Entry> some = new TreeMap<>(entries);
        some.values().removeIf(wanted.negate());
        return new ContentList(object, some, isDamaged);
    }

    /** The name of a list. {@code n} counts the lists of an epoch. */
    public static String name(long epoch, long n) {
        return ROOT + StreamObjects.number(epoch) + "-" + StreamObjects.number(n);
    }

    /** Writes the content of a list. */
    public static void write(Collection<Entry> entries, Appendable out) throws IOException {
        for (Entry entry : entries) {
            out.append(line(json(entry)));
        }
        out.append(line(JsonObject.of("entries", entries.size())));
    }

    private static JsonObject json(Entry entry) {
        UnaryOperator<String> inFolder = name -> name.isEmpty() ? name : name.substring(entry.folder.length());
        JsonObject json = new JsonObject()
                .put("folder", entry.folder)
                .put("record", inFolder.apply(entry.record))
                .put("segment", inFolder.apply(entry.segment))
                .put("cut", inFolder.apply(entry.cut))
                .put("bytes", entry.bytes)
                .put("end", entry.end.equals(Position.ZERO) ? "" : entry.end.entryId())
                .put(
                        "damaged",
                        new JsonArray(entry.damaged.stream().map(inFolder).toList()))
                .put("text", entry.text);
        json.getMap().values().removeAll(List.of("", 0L, new JsonArray()));
        return json;
    }

    private static String line(JsonObject json) {
        String text = json.encode();
        return text + "\t" + crc(text) + "\n";
    }

    private static String crc(String text) {
        CRC32C crc = new CRC32C();
        crc.update(text.getBytes(StandardCharsets.UTF_8));
        return Long.toHexString(crc.getValue());
    }

    /** Reads what {@link #write} wrote, without the lines that are damaged. */
    public static ContentList parse(String object, String text) {
        Map<String, Entry> entries = new TreeMap<>();
        long count = -1;
        for (String line : (Iterable<String>) text.lines()::iterator) {
            int tab = line.lastIndexOf('\t');
            if (tab >= 0 && crc(line.substring(0, tab)).equals(line.substring(tab + 1))) {
                JsonObject json = tab == 0 ? new JsonObject() : new JsonObject(line.substring(0, tab));
                count = json.getLong("entries", count);
                if (json.containsKey("folder")) {
                    entries.put(json.getString("folder"), entry(json));
                }
            }
        }
        return new ContentList(object, entries, count != entries.size());
    }

    private static Entry entry(JsonObject json) {
        String folder = json.getString("folder");
        UnaryOperator<String> whole = field -> json.containsKey(field) ? folder + json.getString(field) : "";
        return new Entry(
                folder,
                whole.apply("record"),
                json.getString("text", ""),
                whole.apply("segment"),
                whole.apply("cut"),
                json.getLong("bytes", 0L),
                Position.ofEntryId(json.getString("end", Position.ZERO.entryId())),
                json.getJsonArray("damaged", new JsonArray()).stream()
                        .map(name -> folder + name)
                        .toList());
    }
}
