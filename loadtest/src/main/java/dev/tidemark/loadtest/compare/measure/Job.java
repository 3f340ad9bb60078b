package dev.tidemark.loadtest.compare.measure;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.compare.report.Figures;
import dev.tidemark.loadtest.compare.report.Measure;
import dev.tidemark.loadtest.compare.report.Side;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/** A kind of work that systems are given, each alone. */
public enum Job {
    APPEND_BATCHES,
    APPEND_SINGLE,
    TAIL,
    TAIL_LATENCY,
    SUBSCRIBE,
    FAN_OUT,
    DEEP_TAILS;

    /** The jobs whose figure is a rate of appends. */
    public static final Set<Job> APPENDS = Set.of(APPEND_BATCHES, APPEND_SINGLE);

    /** Events in a batch. */
    public static final int BATCH = 500;

    /** The rate at which the latency of {@link #SUBSCRIBE} is measured. */
    public static final int SUBSCRIBE_PER_SECOND = 5_000;

    /** Events that are appended at once. */
    public int batch() {
        return this == APPEND_BATCHES ? BATCH : 1;
    }

    /** Of its closed loop. */
    public int connections() {
        return this == APPEND_BATCHES ? 4 : this == APPEND_SINGLE ? 64 : 16;
    }

    /** Batches are measured with all payloads, and other jobs with the first. */
    public List<Events> of(List<Events> payloads) {
        return this == APPEND_BATCHES ? payloads : payloads.subList(0, 1);
    }

    /** Of the rate of one of the {@link #APPENDS}. */
    public Figures.Key key(Side side, String fsync, Events events) {
        return new Figures.Key(
                this == APPEND_BATCHES ? Measure.APPEND_BATCHES : Measure.APPEND_SINGLE, side, fsync, events.name());
    }

    /** As it is written in the command's options, such as {@code append-batches}. */
    public String word() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    public static String words() {
        return Arrays.stream(values()).map(Job::word).collect(Collectors.joining(","));
    }

    /** @throws IllegalArgumentException naming what is allowed */
    public static Set<Job> parse(String words) {
        Set<Job> jobs = EnumSet.noneOf(Job.class);
        for (String word : words.split(",", -1)) {
            jobs.add(Arrays.stream(values())
                    .filter(job -> job.word().equals(word.trim()))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException("no job '" + word + "'; there are " + words())));
        }
        return jobs;
    }
}
