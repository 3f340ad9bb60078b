package dev.tidemark.simulation.machine;

import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;

/** The random numbers of one part of a run. One more draw here changes no other part's numbers. */
public final class Dice extends Random {
    Dice(long seed, String part) {
        super(new SplittableRandom(seed * 1_000_003 + part.hashCode()).nextLong());
    }

    public boolean oneIn(int times) {
        return nextInt(times) == 0;
    }

    public <T> T oneOf(List<T> choices) {
        return choices.get(nextInt(choices.size()));
    }
}
