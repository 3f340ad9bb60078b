package dev.tidemark.archive.data;

import io.vertx.core.json.JsonArray;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The times between the runs of a server, as its data directory knows them. No id has such a time, unless it was imported, or the directory is an
 * older copy whose original has run then. Immutable.
 */
final class Downtimes {
    static final Downtimes NONE = new Downtimes(List.of());

    /** The number of downtimes that are kept. The file of the reservation, which has them, is written every few seconds. */
    private static final int COUNT_MAX = 32;

    /** Unix milliseconds; the end is exclusive. */
    private record Downtime(long fromMs, long endMs) {}

    private final List<Downtime> all;

    private Downtimes(List<Downtime> all) {
        this.all = all;
    }

    /** Parses the result of {@link #json}. */
    static Downtimes of(JsonArray json) {
        return new Downtimes(IntStream.range(0, json.size() / 2)
                .mapToObj(i -> new Downtime(json.getLong(2 * i), json.getLong(2 * i + 1)))
                .toList());
    }

    /** The beginning and the end of each downtime, oldest first. */
    JsonArray json() {
        JsonArray json = new JsonArray();
        all.forEach(one -> json.add(one.fromMs).add(one.endMs));
        return json;
    }

    /** Adds a downtime. One that overlaps the last is joined with it, so that a series of quick restarts displaces no others. */
    Downtimes with(long fromMs, long endMs) {
        List<Downtime> more = new ArrayList<>(all);
        Downtime last = all.isEmpty() ? null : all.get(all.size() - 1);
        if (last != null && last.fromMs <= fromMs && fromMs <= last.endMs) {
            more.set(all.size() - 1, new Downtime(last.fromMs, Math.max(endMs, last.endMs)));
        } else {
            more.add(new Downtime(fromMs, endMs));
        }
        return new Downtimes(List.copyOf(more.subList(Math.max(0, more.size() - COUNT_MAX), more.size())));
    }

    /** The end of the downtime that contains a time; 0 if none does. */
    long endMs(long ms) {
        for (Downtime one : all) {
            if (one.fromMs <= ms && ms < one.endMs) {
                return one.endMs;
            }
        }
        return 0;
    }
}
