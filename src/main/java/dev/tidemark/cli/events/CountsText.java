package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.Table;
import dev.tidemark.cli.terminal.TimeArgument;
import dev.tidemark.client.Counts;
import dev.tidemark.event.id.Problem;
import io.vertx.core.json.Json;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The output of {@code tidemark count}. */
record CountsText(Counts counts, boolean hasValue, boolean hasKeys) {
    private static final int BAR_WIDTH = 30;
    private static final int MEAN_DECIMALS = 3;

    /** One line of JSON for each bucket, as in the HTTP API. */
    String lines() {
        StringBuilder lines = new StringBuilder();
        for (Counts.Bucket bucket : counts.buckets()) {
            lines.append("{\"from\":" + bucket.from().toEpochMilli() + ",\"events\":" + bucket.events() + ",\"exact\":"
                    + bucket.exact() + ",\"complete\":" + bucket.complete() + json(bucket.value()));
            if (hasKeys) {
                lines.append(bucket.groups().stream()
                        .map(group -> "{\"key\":" + Json.encode(group.key()) + ",\"events\":" + group.events()
                                + json(group.value()) + "}")
                        .collect(Collectors.joining(",", ",\"groups\":[", "]")));
            }
            lines.append("}\n");
        }
        return lines.toString();
    }

    private static String json(Counts.@Nullable Value value) {
        return value == null
                ? ""
                : ",\"value\":{\"count\":" + value.count() + ",\"sum\":" + value.sum() + ",\"min\":" + value.min()
                        + ",\"max\":" + value.max() + "}";
    }

    /** A row with a bar for each bucket, and below it one for each of its keys, the most frequent first. */
    String table() {
        long most =
                counts.buckets().stream().mapToLong(Counts.Bucket::events).max().orElse(0);
        List<List<String>> rows = new ArrayList<>();
        for (Counts.Bucket bucket : counts.buckets()) {
            String events = (bucket.exact() || !bucket.complete() ? "" : "~") + bucket.events();
            rows.add(row(
                    TimeArgument.print(bucket.from().toEpochMilli()),
                    events,
                    bucket.value(),
                    (bar(bucket.events(), most) + (bucket.complete() ? "" : " incomplete")).strip()));
            bucket.groups().stream()
                    .sorted(Comparator.comparingLong(Counts.KeyGroup::events).reversed())
                    .forEach(group -> rows.add(row(
                            "  " + (group.key() == null ? "(no key)" : Problem.quote(group.key())),
                            Long.toString(group.events()),
                            group.value(),
                            "")));
        }
        List<String> heading =
                hasValue ? List.of("FROM", "EVENTS", "SUM", "MEAN", "MIN", "MAX", "") : List.of("FROM", "EVENTS", "");
        return Table.of(heading, rows)
                .lines()
                .map(line -> line.stripTrailing() + "\n")
                .collect(Collectors.joining());
    }

    private static List<String> row(String first, String events, Counts.@Nullable Value value, String bar) {
        if (value == null) {
            return List.of(first, events, bar);
        }
        if (value.count() == 0) {
            return List.of(first, events, "-", "-", "-", "-", bar);
        }
        int decimals = Math.max(0, value.sum().scale()) + MEAN_DECIMALS;
        BigDecimal mean = value.sum()
                .divide(BigDecimal.valueOf(value.count()), decimals, RoundingMode.HALF_UP)
                .stripTrailingZeros();
        return List.of(
                first,
                events,
                value.sum().toString(),
                mean.toPlainString(),
                String.valueOf(value.min()),
                String.valueOf(value.max()),
                bar);
    }

    private static String bar(long events, long most) {
        return events == 0 ? "" : "█".repeat((int) Math.max(1, Math.round((double) BAR_WIDTH * events / most)));
    }

    /** Advice for the standard error. */
    List<String> notes() {
        List<String> notes = new ArrayList<>();
        long incomparable = counts.incomparable();
        if (incomparable > 0) {
            notes.add((incomparable == 1 ? "1 event has" : incomparable + " events have")
                    + " a value of another type: 5 and \"5\" differ, and number(@.name) reads a number in a string");
        }
        List<Counts.Bucket> filled =
                counts.buckets().stream().filter(bucket -> bucket.events() > 0).toList();
        if (counts.hint() != null) {
            notes.add(counts.hint());
        } else if (hasKeys
                && !filled.isEmpty()
                && filled.stream().flatMap(bucket -> bucket.groups().stream()).allMatch(group -> group.key() == null)) {
            notes.add("no event has a key at the path of --by; @ is the payload, as in @.name");
        } else if (hasValue
                && incomparable == 0
                && !filled.isEmpty()
                && filled.stream()
                        .allMatch(bucket ->
                                bucket.value() == null || bucket.value().count() == 0)) {
            notes.add("no event has a number at the path of --value; @ is the payload, as in @.name");
        }
        return notes;
    }
}
