package dev.tidemark.event.text;

import dev.tidemark.event.chunk.ByteScan;
import java.util.Arrays;

/**
 * The encoding of a text, as its byte order mark names it, and the rules for lines that hold on every way in:
 *
 * <ul>
 *   <li>A line ends at LF or CRLF.
 *   <li>Byte order marks and NULs at the start of a line are no part of it. Files that were joined have marks there, and a log that was
 *       truncated under its writer has NULs.
 *   <li>The result is UTF-8. Bytes that make no character are kept as bytes that aren't UTF-8, so that a later check finds them.
 * </ul>
 *
 * All indexes count raw bytes, and {@code from} is the start of a code unit. Any thread.
 */
public enum TextEncoding {
    // In the order in which marks are tried: that of UTF-32LE begins with that of UTF-16LE.
    UTF_32LE(4, 0xff, 0xfe, 0, 0),
    UTF_32BE(4, 0, 0, 0xfe, 0xff),
    UTF_16LE(2, 0xff, 0xfe),
    UTF_16BE(2, 0xfe, 0xff),
    /** Also every text without a mark. */
    UTF_8(1, 0xef, 0xbb, 0xbf);

    /** Number of bytes that {@link #of} looks at. */
    public static final int MARK_BYTES_MAX = 4;

    private static final TextEncoding[] ALL = values();
    /** Stands for what is no code point at all. No UTF-8 has this byte. */
    private static final byte NO_CHARACTER = (byte) 0xff;

    private final int unitBytes;
    private final byte[] mark;

    TextEncoding(int unitBytes, int... mark) {
        this.unitBytes = unitBytes;
        this.mark = new byte[mark.length];
        for (int i = 0; i < mark.length; i++) {
            this.mark[i] = (byte) mark[i];
        }
    }

    /** The encoding of a text that begins with these bytes. */
    public static TextEncoding of(byte[] head, int length) {
        for (TextEncoding encoding : ALL) {
            if (encoding.isMark(head, 0, length)) {
                return encoding;
            }
        }
        return UTF_8;
    }

    /** True if the first bytes of a text that may grow are too few for {@link #of}: they are the beginning of a mark. */
    public static boolean isUndecided(byte[] head, int length) {
        return Arrays.stream(ALL).anyMatch(encoding -> encoding.beginsMark(head, 0, length));
    }

    /** True if a text begins with a byte order mark. */
    public static boolean isMarked(byte[] text) {
        return of(text, text.length).isMark(text, 0, text.length);
    }

    /** A whole text as UTF-8, without the marks and NULs at its start. Returns the same array if there is nothing to change. */
    public static byte[] toUtf8(byte[] text) {
        TextEncoding encoding = of(text, text.length);
        int start = encoding.lineStart(text, 0, text.length);
        return encoding == UTF_8 && start == 0 ? text : encoding.decode(text, start, text.length);
    }

    /** Size of a code unit. Lines begin at multiples of it. */
    public int unitBytes() {
        return unitBytes;
    }

    /** Passes the marks and NULs at the start of a line. */
    public int lineStart(byte[] bytes, int from, int to) {
        int at = from;
        while (at + unitBytes <= to) {
            if (unit(bytes, at) == 0) {
                at += unitBytes;
            } else if (isMark(bytes, at, to)) {
                at += mark.length;
            } else {
                break;
            }
        }
        return at;
    }

    /** The index after the next line feed; -1 if there is none. */
    public int lineEnd(byte[] bytes, int from, int to) {
        if (this == UTF_8) {
            int lineFeed = ByteScan.lineFeed(bytes, from, to);
            return lineFeed < to ? lineFeed + 1 : -1;
        }
        for (int at = from; at + unitBytes <= to; at += unitBytes) {
            if (unit(bytes, at) == '\n') {
                return at + unitBytes;
            }
        }
        return -1;
    }

    /** The index at which the text of a line ends: before its LF or CRLF, if the line has one. */
    public int textEnd(byte[] bytes, int from, int to) {
        return without('\r', bytes, from, without('\n', bytes, from, to));
    }

    /** The text of a raw line, with or without its end, as UTF-8. */
    public byte[] line(byte[] bytes, int from, int to) {
        int start = lineStart(bytes, from, to);
        return decode(bytes, start, textEnd(bytes, start, to));
    }

    /** The end of the part that can be decoded without the bytes that follow: no half unit, and no half of a pair of surrogates. */
    public int decodableEnd(byte[] bytes, int from, int to) {
        int end = to - (to - from) % unitBytes;
        return unitBytes == 2 && end > from && Character.isHighSurrogate((char) unit(bytes, end - 2)) ? end - 2 : end;
    }

    /** True if the bytes are fewer than a mark has, and more bytes could make them one. */
    public boolean beginsMark(byte[] bytes, int from, int to) {
        return to - from < mark.length && Arrays.equals(bytes, from, to, mark, 0, to - from);
    }

    /** The bytes as UTF-8, with nothing left out. */
    public byte[] decode(byte[] bytes, int from, int to) {
        if (this == UTF_8) {
            return Arrays.copyOfRange(bytes, from, to);
        }
        byte[] utf8 = new byte[(to - from) / unitBytes * (unitBytes == 2 ? 3 : 4) + 1];
        int length = 0;
        int at = from;
        for (; at + unitBytes <= to; at += unitBytes) {
            int point = unit(bytes, at);
            if (unitBytes == 2 && at + 4 <= to && Character.isSurrogatePair((char) point, (char) unit(bytes, at + 2))) {
                at += 2;
                point = Character.toCodePoint((char) point, (char) unit(bytes, at));
            }
            if (Character.isValidCodePoint(point)) {
                length = ByteScan.putUtf8(point, utf8, length);
            } else {
                utf8[length++] = NO_CHARACTER;
            }
        }
        if (at < to) {
            utf8[length++] = NO_CHARACTER;
        }
        return Arrays.copyOf(utf8, length);
    }

    private int without(char last, byte[] bytes, int from, int to) {
        boolean ends = to > from && (to - from) % unitBytes == 0 && unit(bytes, to - unitBytes) == last;
        return ends ? to - unitBytes : to;
    }

    private boolean isMark(byte[] bytes, int at, int to) {
        return to - at >= mark.length
                && bytes[at] == mark[0]
                && Arrays.equals(bytes, at, at + mark.length, mark, 0, mark.length);
    }

    private int unit(byte[] bytes, int at) {
        boolean littleEndian = this == UTF_16LE || this == UTF_32LE;
        int unit = 0;
        for (int i = 0; i < unitBytes; i++) {
            unit = (unit << 8) | (bytes[at + (littleEndian ? unitBytes - 1 - i : i)] & 0xff);
        }
        return unit;
    }
}
