package dev.tidemark.resp.command;

/**
 * A pattern for names, as Redis has it: {@code *}, {@code ?}, {@code [a-c]}, {@code [^a]}, and a backslash before a character that stands for itself. The steps
 * of a match are at most the pattern's length times the name's.
 */
final class Glob {
    private final String pattern;

    Glob(String pattern) {
        this.pattern = pattern;
    }

    boolean matches(String name) {
        int p = 0;
        int n = 0;
        // For backtracking: the index of the last star, and the index in the name at which the rest of the pattern was
        // last tried.
        int star = -1;
        int starName = 0;
        while (n < name.length()) {
            int next = p < pattern.length() && pattern.charAt(p) != '*' ? step(p, name.charAt(n)) : -1;
            if (next >= 0) {
                p = next;
                n++;
            } else if (p < pattern.length() && pattern.charAt(p) == '*') {
                star = p;
                starName = n;
                p++;
            } else if (star >= 0) {
                starName++;
                n = starName;
                p = star + 1;
            } else {
                return false;
            }
        }
        while (p < pattern.length() && pattern.charAt(p) == '*') {
            p++;
        }
        return p == pattern.length();
    }

    /** Matches the pattern's part at {@code p} against one character. Returns the index after that part; -1 if it doesn't match. */
    private int step(int p, char c) {
        char part = pattern.charAt(p);
        if (part == '?') {
            return p + 1;
        }
        if (part == '[') {
            return set(p + 1, c);
        }
        int own = part == '\\' && p + 1 < pattern.length() ? p + 1 : p;
        return pattern.charAt(own) == c ? own + 1 : -1;
    }

    private int set(int from, char c) {
        int p = from;
        boolean not = p < pattern.length() && pattern.charAt(p) == '^';
        if (not) {
            p++;
        }
        boolean found = false;
        while (p < pattern.length() && pattern.charAt(p) != ']') {
            if (pattern.charAt(p) == '\\' && p + 1 < pattern.length()) {
                p++;
            }
            char first = pattern.charAt(p);
            boolean isRange = p + 2 < pattern.length() && pattern.charAt(p + 1) == '-';
            char last = isRange ? pattern.charAt(p + 2) : first;
            found |= c >= Math.min(first, last) && c <= Math.max(first, last);
            p += isRange ? 3 : 1;
        }
        return found != not ? Math.min(p + 1, pattern.length()) : -1;
    }
}
