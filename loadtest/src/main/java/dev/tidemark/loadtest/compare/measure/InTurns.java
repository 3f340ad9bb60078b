package dev.tidemark.loadtest.compare.measure;

import dev.tidemark.loadtest.compare.report.Figures;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/**
 * Figures of several sides that were measured in turns.
 *
 * @param figures of each side, in the order in which they were taken
 */
public record InTurns<S, F>(Map<S, List<F>> figures) {
    /** Gives a side its turn. */
    public interface Measurement<S, F> {
        F of(S side) throws IOException, InterruptedException;
    }

    /**
     * Gives each side two turns a round, in one order and then in the opposite one. So slow drifts of the machine cancel out, and no side
     * is used, and compiled, more than another.
     */
    public static <S, F> InTurns<S, F> measure(int rounds, Collection<S> sides, Measurement<S, F> measurement)
            throws IOException, InterruptedException {
        Map<S, List<F>> figures = new LinkedHashMap<>();
        sides.forEach(side -> figures.put(side, new ArrayList<>()));
        List<S> order = new ArrayList<>(sides);
        for (int half = 0; half < 2 * rounds; half++) {
            for (S side : order) {
                figures.getOrDefault(side, List.of()).add(measurement.of(side));
            }
            Collections.reverse(order);
        }
        return new InTurns<>(figures);
    }

    private List<Double> of(S side, ToDoubleFunction<F> figure) {
        return figures.getOrDefault(side, List.of()).stream()
                .map(figure::applyAsDouble)
                .toList();
    }

    public double median(S side, ToDoubleFunction<F> figure) {
        return Figures.median(of(side, figure)).orElse(Double.NaN);
    }

    /** Each figure of a side beside the one that another side had in the same half of a round. */
    public Ratios ratios(S side, S base, ToDoubleFunction<F> figure) {
        List<Double> above = of(side, figure);
        List<Double> below = of(base, figure);
        List<Double> ratios = new ArrayList<>();
        for (int half = 0; half < above.size(); half++) {
            ratios.add(above.get(half) / below.get(half));
        }
        return new Ratios(ratios);
    }

    /** At least one ratio. */
    public record Ratios(List<Double> all) {
        public double median() {
            return Figures.median(all).orElse(Double.NaN);
        }

        /** The median and, in brackets, the least and the greatest ratio. */
        public String shown() {
            return String.format(
                    Locale.ROOT, "%.3f (%.2f to %.2f)", median(), Collections.min(all), Collections.max(all));
        }
    }
}
