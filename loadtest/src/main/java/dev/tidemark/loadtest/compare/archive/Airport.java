package dev.tidemark.loadtest.compare.archive;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.compare.measure.Job;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The flights from one airport, as each tool asks for them. */
public record Airport(String code) {
    private static final Pattern ORIGIN = Pattern.compile("\"origin\":\"(\\w+)\"");

    /** The airports with the most flights among the first so many. */
    static List<Airport> busiest(int count, Events flights, int among) throws IOException {
        Map<String, Integer> flightsFrom = new TreeMap<>();
        for (int place = 0; place < among; place++) {
            Matcher origin = ORIGIN.matcher(flights.at(place));
            if (origin.find()) {
                flightsFrom.merge(origin.group(1), 1, Integer::sum);
            }
        }
        if (flightsFrom.size() < count) {
            throw new IOException(
                    "the flights come from " + flightsFrom.size() + " airports; " + count + " are needed");
        }
        return flightsFrom.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .limit(count)
                .map(airport -> new Airport(airport.getKey()))
                .toList();
    }

    String filter() {
        return "@.origin == \"" + code + "\"";
    }

    public String parameter() {
        return "filter=" + URLEncoder.encode(filter(), StandardCharsets.UTF_8);
    }

    String jq() {
        return "select(.origin == \"" + code + "\")";
    }

    /** The text that only these flights have. */
    String member() {
        return "\"origin\":\"" + code + "\"";
    }

    /** The first place at or above {@code place} that has such a flight. There must be one among the flights. */
    long next(Events flights, long place) {
        String member = member();
        long at = place;
        while (!flights.at(at).contains(member)) {
            at++;
        }
        return at;
    }

    /** Counts these flights among those that {@link ArchiveRun#append} sends. */
    long appended(Events flights, int count) {
        String member = member();
        Ring<Long> matches = flights.batches(Job.BATCH)
                .map(batch ->
                        batch.stream().filter(flight -> flight.contains(member)).count());
        long all = 0;
        for (int sent = 0; sent < count; sent += Job.BATCH) {
            all += matches.next();
        }
        return all;
    }
}
