package dev.tidemark.loadtest.compare.measure;

import java.util.Collections;
import java.util.List;

/**
 * The fold lag during a turn, which decides whether its rate counts. The lag rises and falls with each fold, so peaks are compared.
 *
 * @param samples in seconds, at even intervals after the warm-up; at least one
 * @param loadSeconds how long the load ran, with its warm-up
 */
public record FoldLag(List<Double> samples, double loadSeconds) {
    public static final String METRIC = "tidemark_fold_lag_seconds";

    private static final int FOLDS_MIN = 3;

    /** Samples are a second apart, so they may miss a peak by that much. The other second is for noise. */
    private static final double GROWTH_SECONDS_MAX = 2;

    public enum Verdict {
        STEADY,
        GROWS,
        /** The lag doesn't grow, but is so long that a stream may have had fewer than three folds. */
        TOO_FEW_FOLDS
    }

    double peak() {
        return Collections.max(samples);
    }

    /** The peak in the first third of the turn. */
    public double early() {
        return Collections.max(samples.subList(0, third()));
    }

    /** The peak in the last third of the turn. */
    public double late() {
        return Collections.max(samples.subList(samples.size() - third(), samples.size()));
    }

    private int third() {
        return (samples.size() + 2) / 3;
    }

    public Verdict verdict() {
        if (late() > early() + GROWTH_SECONDS_MAX) {
            return Verdict.GROWS;
        }
        return FOLDS_MIN * peak() > loadSeconds ? Verdict.TOO_FEW_FOLDS : Verdict.STEADY;
    }
}
