package dev.tidemark.event.filter;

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
        int found = 0;
        for (int at = from; at < to && found < wanted.length; at++) {
            if (found > 0 || text[at] == wanted[0]) {
                found = foundAfter(found, text[at]);
            }
        }
        return found == wanted.length;
    }
}
