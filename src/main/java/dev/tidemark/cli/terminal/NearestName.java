package dev.tidemark.cli.terminal;

import java.util.Collection;
import java.util.Comparator;

/** Finds the name that a user probably meant, for messages about a mistyped one. */
public final class NearestName {
    private NearestName() {}

    /**
     * The end of a message: a question that names the nearest name, or nothing if none is near. Near are names that begin with the typed
     * one, and names with up to a third of the letters changed, missing, too many, or swapped. Names of one or two letters are never near.
     */
    public static String question(String typed, Collection<String> names) {
        return names.stream()
                .filter(name -> isNear(typed, name))
                .min(Comparator.comparingInt(name -> distance(typed, name)))
                .map(name -> "; did you mean " + name + "?")
                .orElse("");
    }

    private static boolean isNear(String typed, String name) {
        boolean begins = letters(typed) > 1 && name.startsWith(typed);
        return letters(name) > 2 && (begins || distance(typed, name) <= Math.max(1, letters(name) / 3));
    }

    private static int letters(String name) {
        return name.replaceAll("^-+", "").length();
    }

    /** The number of letters to change, insert, leave out, or swap with the next one. */
    static int distance(String from, String to) {
        int[][] steps = new int[from.length() + 1][to.length() + 1];
        for (int i = 0; i <= from.length(); i++) {
            for (int j = 0; j <= to.length(); j++) {
                if (i == 0 || j == 0) {
                    steps[i][j] = i + j;
                    continue;
                }
                int change = from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1;
                steps[i][j] = Math.min(steps[i - 1][j - 1] + change, Math.min(steps[i - 1][j], steps[i][j - 1]) + 1);
                boolean swapped = i > 1
                        && j > 1
                        && from.charAt(i - 1) == to.charAt(j - 2)
                        && from.charAt(i - 2) == to.charAt(j - 1);
                if (swapped) {
                    steps[i][j] = Math.min(steps[i][j], steps[i - 2][j - 2] + 1);
                }
            }
        }
        return steps[from.length()][to.length()];
    }
}
