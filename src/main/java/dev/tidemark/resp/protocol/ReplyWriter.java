package dev.tidemark.resp.protocol;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.id.Position;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Writes replies in RESP2 or RESP3. An array or map begins with its size, and then the caller writes that many values. Owned by one connection. */
public final class ReplyWriter {
    private static final int SIZE = 256;

    /** Has room for an id and the line with its length. */
    private static final int SCRATCH_BYTES = 48;

    /** Numbers are written into this from the end. */
    private final byte[] scratch = new byte[SCRATCH_BYTES];

    private ByteBuf out = Unpooled.buffer(SIZE);
    private int protocol;

    /** @param protocol 2 or 3 */
    public ReplyWriter(int protocol) {
        this.protocol = protocol;
    }

    /** Switches to another version of the protocol. */
    public void protocol(int version) {
        protocol = version;
    }

    /** Number of bytes written since the last {@link #take}. */
    public int length() {
        return out.readableBytes();
    }

    /** Returns what was written, and begins anew. */
    public ByteBuf take() {
        ByteBuf taken = out;
        out = Unpooled.buffer(SIZE);
        return taken;
    }

    /** Forgets what was written since the last {@link #take}. */
    public void clear() {
        out.clear();
    }

    private void line(char sign, String text) {
        out.writeByte(sign);
        ByteBufUtil.writeUtf8(out, text);
        end();
    }

    private void end() {
        out.writeShort('\r' << 8 | '\n');
    }

    private void line(char sign, long number) {
        if (number < 0) {
            line(sign, Long.toString(number));
        } else {
            writeScratch(lineBefore(SCRATCH_BYTES, sign, number));
        }
    }

    /** Puts a line before an index of the scratch, and returns the index at which the line begins. */
    private int lineBefore(int end, char sign, long number) {
        scratch[end - 2] = '\r';
        scratch[end - 1] = '\n';
        int start = digitsBefore(end - 2, number) - 1;
        scratch[start] = (byte) sign;
        return start;
    }

    private int digitsBefore(int end, long number) {
        int at = end;
        long rest = number;
        do {
            scratch[--at] = (byte) ('0' + rest % 10);
            rest /= 10;
        } while (rest > 0);
        return at;
    }

    private void writeScratch(int from) {
        out.writeBytes(scratch, from, SCRATCH_BYTES - from);
    }

    // ---- values

    /** A word such as {@code OK}, without line breaks. */
    @CanIgnoreReturnValue
    public ReplyWriter word(String text) {
        line('+', text);
        return this;
    }

    /** Writes an error. Its line breaks become spaces, because errors quote what clients sent. */
    public void error(ErrorReply error) {
        line('-', error.text().replace('\r', ' ').replace('\n', ' '));
    }

    @CanIgnoreReturnValue
    public ReplyWriter number(long number) {
        line(':', number);
        return this;
    }

    @CanIgnoreReturnValue
    public ReplyWriter bytes(byte[] bytes) {
        line('$', bytes.length);
        out.writeBytes(bytes);
        end();
        return this;
    }

    @CanIgnoreReturnValue
    public ReplyWriter text(String text) {
        return bytes(text.getBytes(StandardCharsets.UTF_8));
    }

    /** The id of an entry. */
    @CanIgnoreReturnValue
    public ReplyWriter id(Position id) {
        if (id.ms() > Position.PLAIN_MAX || id.seq() > Position.PLAIN_MAX) {
            return text(id.entryId());
        }
        int start = digitsBefore(lineBefore(SCRATCH_BYTES, '-', id.seq()), id.ms());
        writeScratch(lineBefore(start, '$', SCRATCH_BYTES - 2 - start));
        return this;
    }

    /** Writes a number, or {@link #none} for null. */
    @CanIgnoreReturnValue
    public ReplyWriter numberOrNone(@Nullable Long number) {
        if (number == null) {
            none();
            return this;
        }
        return number(number);
    }

    /** Writes a longer text for people: a verbatim string in RESP3. */
    public void lines(String text) {
        if (protocol == 2) {
            text(text);
            return;
        }
        byte[] bytes = ("txt:" + text).getBytes(StandardCharsets.UTF_8);
        line('=', bytes.length);
        out.writeBytes(bytes);
        end();
    }

    /** Writes a null value. */
    public void none() {
        if (protocol == 2) {
            line('$', -1);
        } else {
            line('_', "");
        }
    }

    /** Writes a null array, which RESP2 distinguishes from a null value. */
    public void noArray() {
        if (protocol == 2) {
            line('*', -1);
        } else {
            line('_', "");
        }
    }

    // ---- the beginnings of several values

    @CanIgnoreReturnValue
    public ReplyWriter array(long size) {
        line('*', size);
        return this;
    }

    /** Begins a map of this many pairs. */
    @CanIgnoreReturnValue
    public ReplyWriter map(long size) {
        return protocol == 2 ? array(2 * size) : sized('%', size);
    }

    /** Begins a set of this many values. */
    @CanIgnoreReturnValue
    public ReplyWriter set(long size) {
        return protocol == 2 ? array(size) : sized('~', size);
    }

    @CanIgnoreReturnValue
    private ReplyWriter sized(char sign, long size) {
        line(sign, size);
        return this;
    }

    /** Begins the reply of a read with this many streams. Each stream begins with {@link #stream}. */
    public void streams(int size) {
        line(protocol == 2 ? '*' : '%', size);
    }

    /** Begins one stream of {@link #streams}; its entries follow. */
    public void stream(byte[] key) {
        if (protocol == 2) {
            array(2);
        }
        bytes(key);
    }
}
