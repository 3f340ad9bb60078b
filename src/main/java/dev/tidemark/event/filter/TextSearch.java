package dev.tidemark.event.filter;

import dev.tidemark.event.chunk.ByteScan;

/** Finds one text in others, in linear time, by the method of Knuth, Morris and Pratt. Immutable. */
final class TextSearch {
    private final byte[] wanted;
    /** For each number of bytes that were found: how many of them still count if the next one is wrong. */
    private final int[] fallback;

    TextSearch(byte[] wanted) {
        this.wanted = wanted;
        fallback = new int[wanted.length + 1];
        for (int i = 1; i < wanted.length; i++) {
            fallback[i + 1] = foundAfter(fallback[i], wanted[i]);
        }
    }

    private int foundAfter(int before, byte next) {
        int found = before;
        while (found > 0 && wanted[found] != next) {
            found = fallback[found];
        }
        return wanted[found] == next ? found + 1 : 0;
    }

    boolean isIn(byte[] text, int from, int to) {
        return find(text, from, to, false);
    }

    /** False if no string in this JSON can have the text. An escape could hide it. */
    boolean mayBeIn(byte[] json, int from, int to) {
        return find(json, from, to, true);
    }

    private boolean find(byte[] text, int from, int to, boolean orEscape) {
        int found = 0;
        for (int at = from; at < to && found < wanted.length; at++) {
            if (found == 0) {
                at = ByteScan.either(wanted[0], orEscape ? (byte) '\\' : wanted[0], text, at, to);
            }
            if (at == to || (orEscape && text[at] == '\\')) {
                return at < to;
            }
            found = foundAfter(found, text[at]);
        }
        return found == wanted.length;
    }
}
