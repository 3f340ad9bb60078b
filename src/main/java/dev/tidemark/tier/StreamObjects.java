package dev.tidemark.tier;

import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.tier.backup.BackupCut;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Names of the objects of one stream. They sort as the stream does, where ids begin with the time:
 *
 * <pre>
 * s/&lt;stream&gt;/&lt;generation&gt;/stream/&lt;epoch&gt;-&lt;n&gt;.json                            the stream's record; the highest name counts
 * s/&lt;stream&gt;/&lt;generation&gt;/pruned/&lt;through&gt;                                   segments up to there were removed by retention
 * s/&lt;stream&gt;/&lt;generation&gt;/log/&lt;yyyy-mm-dd&gt;/&lt;through&gt;_&lt;after&gt;_&lt;epoch&gt;.seg     a segment: events with after &lt; id ≤ through
 * s/&lt;stream&gt;/&lt;generation&gt;/follows/&lt;epoch&gt;_&lt;earlier epoch&gt;                   only of the shared queue: whose segments an owner continues
 * s/&lt;stream&gt;/&lt;generation&gt;/cut/&lt;n&gt;                                            only in a backup: a {@link BackupCut}
 * </pre>
 *
 * The stream is written as the name of its folder on disk, with {@code !} for {@code %} and {@code ~}.
 *
 * <p>An <i>epoch</i> is here the number of the claim under which the tier's owner has stored an object.
 *
 * @param folder start of all names, up to and with the generation and a slash
 */
public record StreamObjects(String folder) {
    /** The prefix of the objects of all streams. */
    public static final String ROOT = "s/";
    /** The epoch in the names of objects that no owner of a tier has numbered, as in a backup. */
    public static final long EPOCH = 0;

    private static final Pattern NAME = Pattern.compile("(s/[^/]+/[^/]+/)(stream|log|pruned|cut|follows)/.*");
    private static final Pattern SEGMENT = Pattern.compile(
            ".*/log/[\\d-]+/(\\d{13,19})-(\\d{20})_(\\d{13,19})-(\\d{20})_(\\d{10})(?:_(\\d{1,18}))?\\.seg");
    private static final Pattern NUMBERED = Pattern.compile("\\d{10}-\\d{10}(\\..*)?");
    private static final Pattern WITH_EPOCH = Pattern.compile("\\d{10}-.*");
    private static final Pattern CUT_NAME = Pattern.compile("![0-9a-f]{64}/");
    private static final Pattern PRUNED = Pattern.compile(".*/pruned/(\\d{13,19})-(\\d{20})");
    /**
     * The last millisecond of the year 9999. Adopted streams can have later ids, whose segments go into that day's
     * folder.
     */
    private static final long LAST_MS = 253_402_300_799_999L;

    private static final String LISTED = ".listed.json";

    private static final String QUEUE = folderOf(StreamName.SHARED_QUEUE);

    /** The prefix of the objects of all collections' checkpoints. */
    public static final String CHECKPOINTS = ROOT + "!1fcollect!2f";

    public static StreamObjects of(StreamId stream) {
        return new StreamObjects(folderOf(stream.name()) + stream.generation() + "/");
    }

    /** The prefix of the objects of all generations of a stream. */
    public static String folderOf(StreamName stream) {
        return ROOT + stream.diskName().replace('%', '!').replace('~', '!') + "/";
    }

    /** True if the folder's name may be that of a long name, which is cut and ends with a hash. */
    public boolean hasCutName() {
        return CUT_NAME.matcher(folder).find();
    }

    /** True if an object belongs to the shared queue. */
    public static boolean isOfQueue(String name) {
        return name.startsWith(QUEUE);
    }

    /** The stream that an object's name belongs to; null if the object is no part of a stream. */
    public static @Nullable StreamObjects owning(String name) {
        Matcher parts = NAME.matcher(name);
        return parts.matches() ? new StreamObjects(parts.group(1)) : null;
    }

    /** The generation in the folder's name; null if that isn't one. */
    public @Nullable Generation generation() {
        return Generation.parseOrNull(
                folder.substring(folder.lastIndexOf('/', folder.length() - 2) + 1, folder.length() - 1));
    }

    public static boolean isRecord(String name) {
        return name.endsWith(".json");
    }

    /**
     * The name of a record.
     *
     * @param n counts the records of an epoch, from 0
     */
    public String record(long epoch, long n) {
        return folder + "stream/" + number(epoch) + "-" + number(n) + ".json";
    }

    /**
     * The name of a record in a backup that has a {@link ContentList}. The name shows that, so a copy of the backup
     * can't lack the list unnoticed.
     */
    public String listedRecord(long n) {
        return folder + "stream/" + number(EPOCH) + "-" + number(n) + LISTED;
    }

    public static boolean isListedRecord(String name) {
        return name.endsWith(LISTED);
    }

    /** The number of a record, or of a {@link ContentList}, within its epoch; -1 for any other name. */
    public static long numberOf(String name) {
        String file = name.substring(name.lastIndexOf('/') + 1);
        return NUMBERED.matcher(file).matches() ? Long.parseLong(file, 11, 21, 10) : -1;
    }

    /** The folder's path below a data directory's {@code archive}. */
    public String diskFolder() {
        String name = folder.substring(ROOT.length(), folder.indexOf('/', ROOT.length()));
        // A long name ends with a tilde and a hash. Other names are shorter.
        return name.replaceFirst("^(.{150})!(\\p{XDigit}{64})$", "$1~$2").replace('!', '%')
                + folder.substring(ROOT.length() + name.length());
    }

    /** The name for the record that follows {@code newest}, which is null if there is no record yet. */
    public String recordAfter(@Nullable String newest, long epoch) {
        String start = folder + "stream/" + number(epoch) + "-";
        if (newest == null || !newest.startsWith(start)) {
            return record(epoch, 0);
        }
        String n = newest.substring(start.length(), newest.length() - ".json".length());
        return record(epoch, Long.parseLong(n) + 1);
    }

    /** Formats the number of an epoch or a record for a name. */
    public static String number(long n) {
        return padded(n, 10);
    }

    private static String padded(long n, int digits) {
        String text = Long.toString(n);
        return "0".repeat(Math.max(0, digits - text.length())) + text;
    }

    /** The folder of an object: its name up to and including the last slash. */
    public static String folderOf(String name) {
        return name.substring(0, name.lastIndexOf('/') + 1);
    }

    /** The content of a small object. */
    public static String text(ObjectStore store, ObjectStore.Stored object) throws IOException {
        // A bucket refuses an empty range.
        return object.bytes() == 0
                ? ""
                : new String(store.get(object.name(), 0, (int) object.bytes()), StandardCharsets.UTF_8);
    }

    /**
     * Parses the content of a record in this folder.
     *
     * @throws IOException naming the object, if it is damaged or belongs to another stream
     */
    public StreamRecord parseRecord(String name, String text) throws IOException {
        try {
            StreamRecord record = RecordText.parse(text);
            if (!of(record.id()).equals(this)) {
                throw new IOException("it is the record of " + record.id());
            }
            return record;
        } catch (IOException e) {
            String why = text.isEmpty()
                    ? "it is empty"
                    : String.valueOf(e.getMessage()).lines().findFirst().orElse("");
            throw new IOException(name + " is damaged: " + Problem.visible(why), e);
        }
    }

    public String segment(Range range) {
        String day = Instant.ofEpochMilli(Math.min(range.through.ms(), LAST_MS))
                .atZone(ZoneOffset.UTC)
                .toLocalDate()
                .toString();
        return folder + "log/" + day + "/" + text(range.through) + "_" + text(range.after) + "_" + number(range.epoch)
                + (range.stamp == 0 ? "" : "_" + range.stamp) + ".seg";
    }

    /** The prefix of the stream's pruning markers, which {@link #pruned(Position)} names. */
    public String pruned() {
        return folder + "pruned/";
    }

    public String pruned(Position through) {
        return pruned() + text(through);
    }

    /** The position in the name of a pruning marker; {@link Position#ZERO} for any other name. */
    public static Position prunedThrough(String name) {
        Matcher parts = PRUNED.matcher(name);
        return parts.matches()
                ? new Position(Long.parseLong(parts.group(1)), Long.parseLong(parts.group(2)))
                : Position.ZERO;
    }

    private static String text(Position position) {
        return padded(position.ms(), 13) + "-" + padded(position.seq(), 20);
    }

    /**
     * The range of a segment's events, as its name encodes it.
     *
     * @param after all ids are above this position
     * @param through the last id
     * @param epoch the number of the owner that stored the segment
     * @param stamp the stamp of the newest erasure for which the segment has blanks; 0 if it has none. It follows the
     *     epoch in the name
     */
    public record Range(Position after, Position through, long epoch, long stamp) {
        public Range(Position after, Position through, long epoch) {
            this(after, through, epoch, 0);
        }

        /** The same events, with blanks for these erasures. */
        public Range blanked(Erasure erasure) {
            return new Range(after, through, epoch, Math.max(stamp, erasure.stampIn(after, through)));
        }

        /** The range in the name of a segment; null if that isn't one. */
        public static @Nullable Range of(String name) {
            Matcher parts = SEGMENT.matcher(name);
            return parts.matches()
                    ? new Range(
                            new Position(Long.parseLong(parts.group(3)), Long.parseLong(parts.group(4))),
                            new Position(Long.parseLong(parts.group(1)), Long.parseLong(parts.group(2))),
                            Long.parseLong(parts.group(5)),
                            parts.group(6) == null ? 0 : Long.parseLong(parts.group(6)))
                    : null;
        }
    }

    /** The epoch of the owner that has stored a record. */
    public static long epochOfRecord(String name) {
        String file = name.substring(name.lastIndexOf('/') + 1);
        return WITH_EPOCH.matcher(file).matches() ? Long.parseLong(file, 0, 10, 10) : 0;
    }
}
