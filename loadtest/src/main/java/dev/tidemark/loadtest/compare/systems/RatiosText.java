package dev.tidemark.loadtest.compare.systems;

import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.report.Figures;
import dev.tidemark.loadtest.compare.report.Measure;
import dev.tidemark.loadtest.compare.report.Side;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/** Tidemark's figures beside those of the others, in words. A ratio is the median of the rounds' ratios. */
public record RatiosText(Figures figures) {
    /** All that store events for good. The disk's loop is a limit, and no peer. */
    private static final Set<Side> PEERS = EnumSet.complementOf(
            EnumSet.of(Side.TIDEMARK, Side.TIDEMARK_BATCHED, Side.OLDER, Side.OLDER_AGAIN, Side.DISK));

    /** One line of a list for each ratio whose two figures were measured. */
    public String lines() {
        StringBuilder lines = new StringBuilder();
        List<Figures.Key> own = figures.keys().stream()
                .filter(key -> key.side() == Side.TIDEMARK)
                .sorted(Comparator.comparing(Figures.Key::measure))
                .toList();
        for (Figures.Key key : own) {
            List<String> parts = parts(key).stream().flatMap(Optional::stream).toList();
            if (!parts.isEmpty()) {
                lines.append("- " + key.system() + "; " + key.title() + ": " + String.join("; ", parts) + ".\n");
            }
        }
        return lines.toString();
    }

    private List<Optional<String>> parts(Figures.Key key) {
        return switch (key.measure()) {
            case APPEND_BATCHES -> List.of(older(key), control(key), bestPeer(key), disk(key));
            case APPEND_SINGLE ->
                List.of(times(key, key.of(Side.REDIS_BENCHMARK), "redis-benchmark"), older(key), control(key));
            case BATCHES_CPU, SINGLE_CPU -> List.of(older(key), control(key));
            case TO_SUBSCRIBER_P99 ->
                List.of(times(
                        key,
                        key.of(Side.REDIS_DRIVER).of(Measure.XADD_P99),
                        "the p99 of Redis's own XADD at that rate"));
            case APPEND_BESIDE_P99 -> List.of(times(key, key.of(Measure.APPEND_ALONE_P99), "the p99 of appends alone"));
            default -> List.of();
        };
    }

    private Optional<String> older(Figures.Key key) {
        return times(key, key.of(Side.OLDER), "the older build");
    }

    private Optional<String> control(Figures.Key key) {
        return ratio(key.of(Side.OLDER_AGAIN), key.of(Side.OLDER)).map("the control has %s"::formatted);
    }

    private Optional<String> disk(Figures.Key key) {
        return times(
                key, new Figures.Key(key.measure(), Side.DISK, "", key.payload()), "the bare loop of forced writes");
    }

    /** The fastest of the peers that force each append, if Tidemark does so too. Durable Streams always does. */
    private Optional<String> bestPeer(Figures.Key key) {
        return figures.keys().stream()
                .filter(peer -> key.fsync().equals("always") && peer.title().equals(key.title()))
                .filter(peer -> PEERS.contains(peer.side()))
                .filter(peer -> peer.fsync().equals("always") || peer.side() == Side.DURABLE_STREAMS)
                .max(Comparator.comparingDouble(peer -> figures.median(peer).orElseThrow()))
                .flatMap(peer -> times(
                        key, peer, "the best peer that forces (" + peer.side().title() + ")"));
    }

    private Optional<String> times(Figures.Key key, Figures.Key base, String words) {
        return ratio(key, base).map(ratio -> ratio + " times " + words);
    }

    private Optional<String> ratio(Figures.Key key, Figures.Key base) {
        List<Double> above = figures.rounds(key);
        List<Double> below = figures.rounds(base);
        List<Double> ratios = IntStream.range(0, Math.min(above.size(), below.size()))
                .mapToObj(round -> above.get(round) / below.get(round))
                .toList();
        return ratios.isEmpty() ? Optional.empty() : Optional.of(new InTurns.Ratios(ratios).shown());
    }
}
