package dev.tidemark.support;

import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** The source of all seeds. They are the same in each run, unless {@code -Dtidemark.seed=N} chooses others. */
public final class Seed {
    private static final @Nullable Long CHOSEN = Long.getLong("tidemark.seed");

    private Seed() {}

    /** The seed of a test that takes one. */
    public static long value() {
        return or(1);
    }

    /** The chosen seed, or else the test's own. */
    public static long or(long usual) {
        return CHOSEN == null ? usual : CHOSEN;
    }

    public static boolean isChosen() {
        return CHOSEN != null;
    }

    /** The number of seeds to run: {@code -Dtidemark.seeds=N}, or else only the chosen one, or else the usual number. */
    public static int count(int usual) {
        return Integer.getInteger("tidemark.seeds", isChosen() ? 1 : usual);
    }

    /** So many seeds in a row, from the chosen one or from 0. */
    public static LongStream range(int count) {
        return LongStream.range(or(0), or(0) + count);
    }
}
