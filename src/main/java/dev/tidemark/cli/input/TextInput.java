package dev.tidemark.cli.input;

import dev.tidemark.client.wire.LineReader;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/** A file or a pipe as lines of UTF-8: unpacked, decoded, and split into elements if that is asked for. Not thread-safe. */
public final class TextInput extends BlockInput {
    /** Longest line, and longest element. */
    public static final int LINE_BYTES_MAX = 64 << 20;

    private final PlainText text;
    private final InputStream lines;
    private final boolean pauses;

    /**
     * @param pauses false for a file, whose next bytes are always available
     */
    public TextInput(InputStream raw, boolean split, boolean pauses) {
        super(raw);
        text = new PlainText(new Unpacked(raw));
        lines = split ? new ElementLines(text, LINE_BYTES_MAX) : text;
        this.pauses = pauses;
    }

    @Override
    public int read(byte[] into, int at, int length) throws IOException {
        return length == 0 ? 0 : lines.read(into, at, length);
    }

    @Override
    public int available() {
        return pauses ? 0 : 1;
    }

    /** Returns {@link LineReader#next}. A line that exceeds a small heap fails like one above the limit. */
    public static byte @Nullable [] next(LineReader lines) throws IOException {
        try {
            return lines.next();
        } catch (OutOfMemoryError e) {
            throw exceedsHeap("line " + (lines.number() + 1), e);
        }
    }

    /** Returns {@link LineReader#ready}, which reads ahead, and so fails like {@link #next}. */
    public static boolean isReady(LineReader lines) throws IOException {
        try {
            return lines.ready();
        } catch (OutOfMemoryError e) {
            throw exceedsHeap("line " + (lines.number() + 1), e);
        }
    }

    /** The failure for a part of the input that the heap has no room for. */
    public static IOException exceedsHeap(String part, OutOfMemoryError cause) {
        return new IOException(
                part + " is longer than Java's heap of " + (Runtime.getRuntime().maxMemory() >> 20) + " MiB allows",
                cause);
    }
}
