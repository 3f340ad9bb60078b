package dev.tidemark.http.json;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.Finish;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.Seam;
import dev.tidemark.runtime.VertxBuffers;
import io.netty.buffer.Unpooled;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.Json;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A growing byte array into which JSON is written. A caller that knows the size passes it as the capacity, and then nothing is copied twice. Used by one
 * thread.
 */
public final class JsonOut {
    private static final int LENGTH_MAX = Integer.MAX_VALUE - 16;

    private byte[] bytes;
    private int length;

    public JsonOut(int capacity) {
        bytes = new byte[capacity];
    }

    /** Discards the content, and keeps the array. */
    public void clear() {
        length = 0;
    }

    public int length() {
        return length;
    }

    /** Writes text that needs no escaping: ASCII without quotes, backslashes and control characters, or JSON itself. */
    @CanIgnoreReturnValue
    @SuppressWarnings("deprecation") // copies the low bytes, which is right for ASCII, and needs no charset
    public JsonOut ascii(String text) {
        room(text.length());
        text.getBytes(0, text.length(), bytes, length);
        length += text.length();
        return this;
    }

    @CanIgnoreReturnValue
    public JsonOut raw(byte[] source, int from, int count) {
        room(count);
        System.arraycopy(source, from, bytes, length, count);
        length += count;
        return this;
    }

    /** Writes bytes as {@link #raw} does, with line breaks turned into spaces. */
    @CanIgnoreReturnValue
    public JsonOut rawOnOneLine(byte[] source, int from, int count) {
        int start = length;
        raw(source, from, count);
        for (int i = start; i < length; i++) {
            if (bytes[i] == '\n' || bytes[i] == '\r') {
                bytes[i] = ' ';
            }
        }
        return this;
    }

    /** Writes a JSON string, quoted and escaped. */
    @CanIgnoreReturnValue
    public JsonOut string(String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c < ' ' || c >= 0x7f || c == '"' || c == '\\') {
                return value(text);
            }
        }
        return ascii("\"").ascii(text).ascii("\"");
    }

    /**
     * Writes text, a number, a boolean, null, a list or map of these, or the content of another {@code JsonOut}. Hidden characters are
     * written visibly, so that people who read the JSON see them.
     */
    @CanIgnoreReturnValue
    public JsonOut value(@Nullable Object value) {
        if (value instanceof JsonOut written) {
            return raw(written.bytes, 0, written.length);
        }
        byte[] json = Problem.visible(Json.encode(value)).getBytes(StandardCharsets.UTF_8);
        return raw(json, 0, json.length);
    }

    @CanIgnoreReturnValue
    public JsonOut number(long number) {
        if (number < 0 || number > 9) {
            return ascii(Long.toString(number));
        }
        room(1);
        bytes[length++] = (byte) ('0' + number);
        return this;
    }

    @CanIgnoreReturnValue
    public JsonOut comma() {
        room(1);
        bytes[length++] = ',';
        return this;
    }

    @CanIgnoreReturnValue
    public JsonOut bool(boolean value) {
        return ascii(value ? "true" : "false");
    }

    /** Writes the text of an id, without quotes. */
    @CanIgnoreReturnValue
    public JsonOut id(EventId id) {
        room(EventId.LENGTH);
        EventId.write(id.ms(), id.number() & EventId.LOW_MASK, bytes, length);
        length += EventId.LENGTH;
        return this;
    }

    /** Writes the event id at a position, or null if there is none. A bound that lies between ids becomes the nearest id below it. */
    @CanIgnoreReturnValue
    public JsonOut id(Generation generation, Position position) {
        if (generation.isAdopted()) {
            return position.equals(Position.ZERO)
                    ? ascii("null")
                    : ascii("\"").ascii(position.entryId()).ascii("\"");
        }
        if (position.ms() < EventId.EPOCH_MS) {
            return ascii("null");
        }
        Position nearest = position.ms() > EventId.LAST_MS
                ? new Position(EventId.LAST_MS, EventId.LOW_MASK)
                : new Position(position.ms(), Math.min(position.seq(), EventId.LOW_MASK));
        return ascii("\"").id(EventId.of(nearest)).ascii("\"");
    }

    /** Writes a seam as an object. */
    @CanIgnoreReturnValue
    public JsonOut seam(Seam seam) {
        Generation generation = seam.generation();
        ascii("{\"earliest\":").id(generation, seam.earliest());
        ascii(",\"watermark\":").id(generation, seam.watermark());
        ascii(",\"first_live\":").id(generation, seam.firstLive());
        ascii(",\"frontier\":").id(generation, seam.frontier());
        ascii(",\"tail\":").id(generation, seam.tail());
        ascii(",\"live_events\":").number(seam.liveEvents());
        ascii(",\"archived_events\":").number(seam.archivedEvents());
        ascii(",\"appended\":").number(seam.appended());
        ascii(",\"live_bytes\":").number(seam.liveBytes());
        ascii(",\"archive_bytes\":").number(seam.archiveBytes());
        ascii(",\"fold_lag_ms\":").number(seam.foldLagMs());
        Seam.LastFold fold = seam.lastFold();
        ascii(",\"last_fold\":{\"outcome\":").string(fold.outcome());
        ascii(",\"at\":").ascii(fold.atMs() == 0 ? "null" : Long.toString(fold.atMs()));
        ascii(",\"reason\":").string(fold.reason());
        ascii("},\"over_retained\":").number(seam.overRetained());
        losses(seam);
        missingMembers(seam);
        finish(seam);
        return ascii(",\"generation\":\"").ascii(seam.generation().toString()).ascii("\"}");
    }

    /** Writes the finish of a stream as a further field, if it has one. */
    @CanIgnoreReturnValue
    public JsonOut finish(Seam seam) {
        Finish finish = seam.finish();
        if (finish == null) {
            return this;
        }
        ascii(",\"finish\":{\"id\":").id(seam.generation(), finish.id());
        return ascii(",\"reason\":").string(finish.reason()).ascii("}");
    }

    /** Writes the field {@code finished}, if the response has reached the finish of its stream. */
    @CanIgnoreReturnValue
    public JsonOut finished(boolean reached) {
        return reached ? ascii(",\"finished\":true") : this;
    }

    /** Writes the members that didn't respond as a further field, if there are any. */
    @CanIgnoreReturnValue
    public JsonOut missingMembers(Seam seam) {
        return seam.missingMembers().isEmpty()
                ? this
                : ascii(",\"missing_members\":").value(seam.missingMembers());
    }

    /** Writes the losses of a stream as a further field, if it has any. */
    @CanIgnoreReturnValue
    public JsonOut losses(Seam seam) {
        String separator = ",\"losses\":[{";
        for (Gap loss : seam.losses()) {
            ascii(separator).gap(seam.generation(), loss, null);
            separator = "},{";
        }
        return seam.losses().isEmpty() ? this : ascii("}]");
    }

    /** Writes the fields of a gap without braces; {@code earliest} is left out if null. */
    @CanIgnoreReturnValue
    public JsonOut gap(Generation generation, Gap gap, @Nullable Position earliest) {
        ascii("\"from\":").id(generation, gap.from());
        ascii(",\"to\":").id(generation, gap.to());
        ascii(",\"reason\":").string(gap.reason().text());
        if (gap.events() > 0) {
            ascii(",\"events\":").number(gap.events());
        }
        if (gap.member() != Gap.NO_MEMBER) {
            ascii(",\"member\":").number(gap.member());
        }
        return earliest == null ? this : ascii(",\"earliest\":").id(generation, earliest);
    }

    private void room(int more) {
        long needed = (long) length + more;
        if (needed > LENGTH_MAX) {
            throw new IllegalStateException("an answer can't hold " + needed + " bytes");
        }
        if (needed > bytes.length) {
            bytes = Arrays.copyOf(bytes, (int) Math.max(needed, Math.min(bytes.length * 2L, LENGTH_MAX)));
        }
    }

    /** Writes a list of gaps as a further field. */
    @CanIgnoreReturnValue
    public JsonOut gaps(Generation generation, List<Gap> gaps) {
        String separator = ",\"gaps\":[{";
        for (Gap gap : gaps) {
            ascii(separator).gap(generation, gap, null).ascii("}");
            separator = ",{";
        }
        return ascii(gaps.isEmpty() ? ",\"gaps\":[]" : "]");
    }

    /** The backing array, of which the first {@link #length} bytes count. Write nothing into this object while the array is in use. */
    public byte[] array() {
        return bytes;
    }

    /** The written bytes, not copied. Write nothing into this object afterwards. */
    public Buffer buffer() {
        return VertxBuffers.wrap(Unpooled.wrappedBuffer(bytes, 0, length));
    }

    @Override
    public String toString() {
        return new String(bytes, 0, length, StandardCharsets.UTF_8);
    }
}
