package dev.tidemark.loadtest.compare;

import dev.tidemark.loadtest.RedisBenchmark;
import dev.tidemark.loadtest.system.Machine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.jar.JarFile;

/** The comparison: the systems take turns at each job, in rounds. See README.md. */
public final class Compare {
    private static final int FAILED_EXIT = 1;
    private static final int USAGE_EXIT = 2;

    private final CompareOptions options;
    private final Figures figures = new Figures();
    private final ComparisonText text = new ComparisonText(figures);

    /** Systems that failed in a turn. */
    private final Set<String> failures = new TreeSet<>();

    /** Each system runs from its first job to its last, so that a JVM compiles only once. */
    private final Map<Turn.Contender, Turn> running = new HashMap<>();

    private Compare(CompareOptions options) {
        this.options = options;
    }

    public static void main(String[] arguments) throws InterruptedException {
        if (List.of(arguments).contains("--help")) {
            System.out.print(CompareOptions.USAGE);
            return;
        }
        try {
            new Compare(CompareOptions.parse(arguments)).run(command(arguments));
        } catch (IllegalArgumentException e) {
            System.err.println(e.getMessage() + "\n\n" + CompareOptions.USAGE);
            System.exit(USAGE_EXIT);
        } catch (IOException e) {
            System.err.println(e.getMessage());
            System.exit(FAILED_EXIT);
        }
    }

    /** The command as the results show it, ready for a shell: of the files that it names, only the last part of the path. */
    static String command(String... arguments) {
        StringBuilder command = new StringBuilder("loadtest/compare");
        for (int i = 0; i < arguments.length; i++) {
            boolean file = i > 0
                    && List.of("--old", "--jar", "--samples", "--build", "--java-home")
                            .contains(arguments[i - 1]);
            String word = file ? String.valueOf(Path.of(arguments[i]).getFileName()) : arguments[i];
            if (file && word.endsWith(".jar") && arguments[i].endsWith("target/tidemark.jar")) {
                word = arguments[i - 1].substring(2) + "/target/" + word; // the jar's checkout has its launcher
            }
            command.append(' ').append(word.matches("[\\w.,:=+/-]+") ? word : "'" + word.replace("'", "'\\''") + "'");
        }
        return command.toString();
    }

    private void run(String command) throws IOException, InterruptedException {
        String machine = Machine.description(options.data());
        System.out.println(machine);
        String head = machine + ", appendfsync " + options.fsyncs().get(0) + ". " + options.aboutPayloads()
                + options.aboutFlags() + "\n\n```\n" + command + "\n```\n";
        switch (options.part()) {
            case "streams" -> {
                StreamsRun run = new StreamsRun(options);
                finish(run.run("## Many busy streams\n\n" + head));
                if (!run.failures().isEmpty()) {
                    throw new IOException("failed: " + String.join("; ", run.failures()));
                }
            }
            case "crowd" -> finish("## A crowd of live pages\n\n" + head + "\n" + new CrowdRun(options).run());
            case "singles" -> finish("## Single appends\n\n" + head + "\n" + new SinglesRun(options).run());
            case "start" -> finish(new StartRun(options).run("## Start and rest\n\n" + head));
            case "fresh" -> finish(new FreshRun(options).run("## A fresh server\n\n" + head));
            case "archive" -> finish(new ArchiveRun(options).run("## Archive\n\n" + head));
            case "growth" -> finish(new GrowthRun(options).run("## Growth\n\n" + head));
            case "builds" -> finish(new BuildsRun(options).run("## Two builds in turns\n\n" + head));
            case "access" -> finish(new AccessRun(options).run("## Access control\n\n" + head));
            case "cluster" -> finish(new ClusterRun(options).run("## Cluster\n\n" + head));
            case "filters" -> finish(new FilterRun(options).run("## Filters\n\n" + head));
            case "groups" -> finish(new GroupRun(options).run("## Consumer groups\n\n" + head));
            case "clients" -> finish("## Calls through the clients\n\n" + head + "\n" + ClientsRun.run(options));
            case "keys" -> finish("## Order by key\n\n" + head + "\n" + new KeyRates(options).run());
            case "later" -> finish("## Scheduled jobs\n\n" + head + "\n" + new LaterRun(options).run());
            case "many" -> finish(new ManyRun(options).run("## Very many streams\n\n" + head));
            case "collections" -> finish("## Collections\n\n" + head + "\n" + new CollectionRun(options).run());
            case "sweep" -> finish("## Erasing in a large file\n\n" + head + "\n" + new SweepRun(options).run());
            case "finished" -> finish("## Finished streams\n\n" + head + "\n" + new FinishedRun(options).run());
            case "fleet" -> fleet(head);
            case "aged" -> finish("## An aged fleet\n\n" + head + "\n" + new AgedRun(options).run());
            case "quiet" -> {
                for (String row : options.rows()) {
                    finish("quiet: " + row, new QuietRun(options).run(row, head + "\n"));
                }
            }
            case "protocol" ->
                finish("## The Durable Streams protocol\n\n" + head + "\n" + new ProtocolRun(options).run());
            case "passing" ->
                finish("## Streams that come and go\n\n" + head + "\n" + new PassingStreams(options).run());
            case "many-cluster" ->
                finish(new ManyClusterRun(options).run("## Very many streams and the tier\n\n" + head));
            default -> {
                compare();
                System.out.println("\n" + text.tables() + "\n" + new RatiosText(figures).lines());
                if (options.write() || (options.isWhole() && failures.isEmpty())) {
                    write(options.part(), text.markdown(machine, command, options));
                }
                if (!failures.isEmpty()) {
                    throw new IOException("failed: " + failures);
                }
            }
        }
    }

    /** Each section is printed and written when it ends, so that they can be measured singly. */
    private void fleet(String head) throws IOException, InterruptedException {
        for (String part : options.fleet().parts()) {
            String section = switch (part) {
                case "rate" -> "## A fleet at a fixed rate\n\n" + head + "\n" + new FleetRate(options).run();
                case "endure" -> "## A fleet over time\n\n" + head + "\n" + new FleetEndurance(options).run();
                default -> "## A fleet at rest\n\n" + head + "\n" + new FleetAtRest(options).run();
            };
            finish("fleet: " + part, section);
        }
    }

    /** Prints a part, and writes it if that is wanted. */
    private void finish(String part) throws IOException {
        finish(options.part(), part);
    }

    private void finish(String name, String part) throws IOException {
        System.out.println("\n" + part);
        if (options.write()) {
            write(name, part);
        }
    }

    private void write(String name, String part) throws IOException {
        new ResultsFile(options.results()).write(name, part);
        System.out.println("written: " + options.results());
        Optional<Section> section = Section.of(name);
        if (section.isPresent() && options.results().equals(ResultsFile.REPORTS)) {
            publish(name, section.get(), new Report(part));
        }
    }

    private void publish(String name, Section section, Report report) throws IOException {
        List<String> lacking = section.lacking(report);
        if (!lacking.isEmpty()) {
            System.err.println("not written: " + ResultsFile.PAGE + ", because this run didn't measure " + lacking);
            return;
        }
        String machine = Machine.description(options.data());
        try (JarFile jar = new JarFile(options.jar().toFile())) {
            String release = Objects.requireNonNullElse(
                    jar.getManifest().getMainAttributes().getValue("Implementation-Version"), "of an unknown release");
            new ResultsFile(ResultsFile.PAGE).change(page -> section.into(page, name, report, release, machine));
        }
        System.out.println("written: " + ResultsFile.PAGE);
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
