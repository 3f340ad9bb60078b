package dev.tidemark.loadtest.compare.systems;

import dev.tidemark.loadtest.RedisBenchmark;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Job;
import dev.tidemark.loadtest.compare.report.Figures;
import dev.tidemark.loadtest.compare.report.Side;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/** Lets the systems take turns at each job, in rounds. loadtest/README.md has the method. */
public final class Comparison {

    private final CompareOptions options;
    private final Figures figures = new Figures();
    private final ComparisonText text = new ComparisonText(figures);

    /** Systems that failed in a turn. */
    private final Set<String> failures = new TreeSet<>();

    /** Each system runs from its first job to its last, so that a JVM compiles only once. */
    private final Map<Turn.Contender, Turn> running = new HashMap<>();

    public Comparison(CompareOptions options) {
        this.options = options;
    }

    /** Measures, and prints the tables. */
    public void run() throws IOException, InterruptedException {
        compare();
        System.out.println("\n" + text.tables() + "\n" + new RatiosText(figures).lines());
    }

    public String report(String machine, String command) throws IOException {
        return text.markdown(machine, command, options);
    }

    public List<String> failures() {
        return List.copyOf(failures);
    }

    private void compare() throws IOException, InterruptedException {
        List<Turn.Contender> contenders = new ArrayList<>();
        for (Turn.Contender contender : new Contenders(options).wanted()) {
            if (contender.missing().isEmpty()) {
                contenders.add(contender);
            } else {
                leaveOut(contender.system(), contender.missing());
            }
        }
        if (options.peers().contains("redis") && !RedisBenchmark.isHere()) {
            leaveOut(
                    Side.REDIS_BENCHMARK.title(),
                    "no redis-benchmark on the PATH (Debian: apt-get install redis-tools)");
        }
        try {
            for (Job job : options.jobs()) {
                rounds(job, contenders);
                stopUnless(contender -> options.jobs().stream()
                        .anyMatch(later ->
                                later.compareTo(job) > 0 && contender.jobs().contains(later)));
            }
        } finally {
            stopUnless(contender -> false);
        }
    }

    private void rounds(Job job, List<Turn.Contender> contenders) throws IOException, InterruptedException {
        List<Turn.Contender> order = new ArrayList<>(contenders);
        for (int round = 1; round <= options.rounds(); round++) {
            for (Turn.Contender contender : order) {
                if (contender.jobs().contains(job) && !failures.contains(contender.system())) {
                    System.out.println(
                            job.word() + ", round " + round + " of " + options.rounds() + ": " + contender.system());
                    take(contender, job);
                }
            }
            Collections.reverse(order);
        }
    }

    private void stopUnless(Predicate<Turn.Contender> needed) throws IOException {
        for (Turn.Contender contender : List.copyOf(running.keySet())) {
            if (!needed.test(contender)) {
                Objects.requireNonNull(running.remove(contender)).close();
            }
        }
    }

    private void leaveOut(String system, String why) {
        System.out.println("left out: " + system + ": " + why);
        text.leftOut(system, why);
    }

    /** Gives a system its turn. A system that fails is stopped, and named with the results; the others go on. */
    private void take(Turn.Contender contender, Job job) throws IOException, InterruptedException {
        try {
            Turn turn = running.get(contender);
            if (turn == null) {
                turn = contender.start().start();
                running.put(contender, turn);
                text.ran(contender.system(), turn.version(), turn.durability());
            }
            run(contender, turn, job);
        } catch (IOException e) {
            failures.add(contender.system());
            String why = String.valueOf(e.getMessage());
            System.err.println("failed: " + contender.system() + ": " + why);
            text.leftOut(
                    contender.system(), "failed: " + why.lines().findFirst().orElse(""));
            stopUnless(other -> !other.equals(contender));
        }
    }

    private void run(Turn.Contender contender, Turn turn, Job job) throws IOException, InterruptedException {
        try {
            turn.run(job, figures);
        } catch (IOException e) {
            System.err.println("the last lines of the log of " + contender.system() + ":\n" + turn.logEnd());
            throw new IOException(job.word() + ": " + e.getMessage(), e);
        }
    }
}
