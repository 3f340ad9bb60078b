package dev.tidemark.cli.input;

import dev.tidemark.event.chunk.ByteScan;
import dev.tidemark.event.text.OtherFormat;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of an input, unpacked if they are gzip. Other formats that have no lines of text end the stream with an {@link IOException} that names the format.
 * Nothing is read before the first call. Not thread-safe.
 */
final class Unpacked extends BlockInput {
    private static final int BUFFER_BYTES = 64 << 10;

    private @Nullable InputStream opened;

    Unpacked(InputStream in) {
        super(in);
    }

    @Override
    public int read(byte[] into, int at, int length) throws IOException {
        try {
            if (opened == null) {
                opened = open(in, true);
            }
            return opened.read(into, at, length);
        } catch (EOFException e) {
            throw new IOException("the gzip is cut off", e);
        } catch (ZipException e) {
            throw new IOException("the gzip is damaged (" + e.getMessage() + ")", e);
        }
    }

    private static InputStream open(InputStream raw, boolean mayBeGzip) throws IOException {
        byte[] head = new byte[BUFFER_BYTES];
        int length = 0;
        // A sender may pause after a short first line.
        int count = 0;
        while (count >= 0 && length < OtherFormat.MAGIC_BYTES_MAX && ByteScan.lineFeed(head, 0, length) == length) {
            count = raw.read(head, length, head.length - length);
            length += Math.max(0, count);
        }
        InputStream start = new ByteArrayInputStream(head, 0, length);
        InputStream whole = count < 0 ? start : new SequenceInputStream(start, raw);
        if (mayBeGzip && length > 1 && head[0] == 0x1f && head[1] == (byte) 0x8b) {
            return open(new WholeGzip(new LastBytes(whole)), false);
        }
        String other = OtherFormat.binary(head, length);
        if (other != null) {
            throw new IOException(other);
        }
        return whole;
    }

    /** A gzip reader that fails at trailing bytes. The JDK's reader ends silently before anything that isn't the header of a further member. */
    private static final class WholeGzip extends GZIPInputStream {
        private final LastBytes packed;

        WholeGzip(LastBytes packed) throws IOException {
            super(packed, BUFFER_BYTES);
            this.packed = packed;
        }

        @Override
        public int read(byte[] into, int at, int length) throws IOException {
            int count = super.read(into, at, length);
            if (count < 0 && !endsWithLastMember()) {
                throw new ZipException("other bytes follow its last whole part");
            }
            return count;
        }

        /**
         * True if the input ends with the trailer of the last gzip member, which has the unpacked size. Zeros may follow, with which tapes and some programs
         * fill a block.
         */
        private boolean endsWithLastMember() throws IOException {
            packed.transferTo(OutputStream.nullOutputStream());
            int size = (int) inf.getBytesWritten();
            int zeroBits = Integer.numberOfLeadingZeros(size) / Byte.SIZE * Byte.SIZE;
            return size == 0
                    ? packed.zeros >= Long.BYTES
                    : packed.last >>> zeroBits == size && packed.zeros >= zeroBits / Byte.SIZE;
        }
    }

    /** Remembers the number of zeros at the end, and the four bytes before them as a little-endian number. */
    private static final class LastBytes extends BlockInput {
        private int last;
        private long zeros;

        LastBytes(InputStream in) {
            super(in);
        }

        @Override
        public int read(byte[] into, int at, int length) throws IOException {
            int count = in.read(into, at, length);
            for (int i = at; i < at + count; i++) {
                if (into[i] == 0) {
                    zeros++;
                } else {
                    last = (zeros > 2 ? 0 : last >>> (Byte.SIZE * (zeros + 1))) | (into[i] << 24);
                    zeros = 0;
                }
            }
            return count;
        }

        /** Always positive, because the JDK's reader reads a further member only then, and a pipe may be empty for a moment. */
        @Override
        public int available() {
            return 1;
        }
    }
}
