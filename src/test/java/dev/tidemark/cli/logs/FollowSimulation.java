package dev.tidemark.cli.logs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.fold.Simulation;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The real follower on a {@link RotatedLog} with neighbours. The follower is killed between steps, and before or after a request is stored.
 * Writer and rotation also go on in the middle of the follower's steps, before, within and after each listing. The server stores a number of a
 * producer once. At the end no line is there twice, none is foreign, and all that a file has are there in their order.
 */
final class FollowSimulation implements Simulation {
    private static final List<String> NEIGHBOURS = List.of("app-900.log", "app.log.err", "app.log.900");

    /** Ends the follower's process. */
    private static final class Killed extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    private final Path parent;
    private final Random random;
    private final List<String> trace = new ArrayList<>();
    private final List<String> stored = new ArrayList<>();
    private final Set<String> requests = new HashSet<>();

    private RotatedLog log;
    private Path followed;
    private FollowState state;
    private LogFolder folder;
    private Follower follower;
    private Producer producer;
    private int producers;
    private long nowNs;
    private boolean calm = true;

    FollowSimulation(Path parent, long seed) {
        this.parent = parent;
        this.random = new Random(new Random(seed).nextLong());
    }

    @Override
    public List<String> trace() {
        return trace;
    }

    @Override
    public void run(int steps) {
        try {
            Path root = Files.createTempDirectory(parent, "logs");
            try (FollowState opened = new UnforcedState(root.resolve("state"))) {
                state = opened;
                prepare(root);
                for (int step = 0; step < 3 * steps; step++) {
                    step();
                }
                finish();
            } finally {
                kill();
                try (Stream<Path> files = Files.walk(root)) {
                    files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        check();
    }

    private void prepare(Path root) throws IOException {
        RotatedLog.Kind kind = RotatedLog.Kind.any(random);
        trace.add(kind.toString());
        log = new RotatedLog(Files.createDirectory(root.resolve("pods")), kind, random);
        followed = random.nextInt(4) > 0
                ? log.path()
                : Files.createSymbolicLink(root.resolve("web.log"), Path.of("pods/app.log"));
        for (String name : NEIGHBOURS) {
            log.writeNeighbour(name);
        }
        follow();
        if (kind.form() != null && kind.form().endsWith(".log")) {
            // Only a rotation with lines that were read tells such names from those of neighbours.
            trace.add(log.write());
            drain();
            trace.add(log.rotate());
            finish();
        }
        calm = false;
    }

    private void step() throws IOException {
        int choice = random.nextInt(100);
        if (choice < 3) {
            kill();
        } else if (choice < 35 && (follower != null || random.nextInt(12) == 0)) {
            follow();
        } else {
            world();
        }
    }

    private void world() throws IOException {
        int choice = random.nextInt(100);
        if (choice < 8) {
            trace.add(log.writeNeighbour(NEIGHBOURS.get(random.nextInt(NEIGHBOURS.size()))));
        } else if (choice < 10 && !calm && log.mayBeBackedUp()) {
            trace.add(log.backUp());
        } else {
            trace.add(choice < (log.isRotating() ? 75 : 30) ? log.rotate() : log.write());
        }
    }

    private void meanwhile() throws IOException {
        while (!calm && random.nextInt(4) == 0) {
            world();
        }
    }

    /** True if lines were sent. */
    private boolean follow() throws IOException {
        nowNs += 400_000_000;
        try {
            if (follower == null) {
                start();
            }
            return follower.step(producer, 1 + random.nextInt(40), 1 + random.nextInt(4_000), nowNs);
        } catch (Killed e) {
            kill();
            return true;
        }
    }

    private void start() throws IOException {
        trace.add("started");
        folder = new LogFolder(followed) {
            @Override
            List<LogFile.Entry> entries(List<Path> aliases) throws IOException {
                List<LogFile.Entry> entries = super.entries(aliases);
                if (random.nextInt(3) == 0) {
                    meanwhile();
                }
                return entries;
            }

            @Override
            Listing list(LogFile kept) throws IOException {
                meanwhile();
                Listing listing = super.list(kept);
                meanwhile();
                return listing;
            }
        };
        FollowState.SavedRequest last = state.read();
        follower = new Follower("logs", state, last, folder, this::told);
        List<byte[]> inDoubt = follower.inDoubt();
        if (!inDoubt.isEmpty()) {
            new Producer(last.producer(), last.seq()).send(inDoubt);
        }
        producer = new Producer("p" + producers++, 0);
    }

    private void told(String note) {
        trace.add(note.replaceAll("/\\S*/", ""));
    }

    private void kill() throws IOException {
        if (folder != null) {
            trace.add("killed");
            folder.close();
        }
        folder = null;
        follower = null;
    }

    private void finish() throws IOException {
        calm = true;
        while (log.isRotating()) {
            trace.add(log.rotate());
        }
        trace.add(log.write());
        drain();
    }

    private void drain() throws IOException {
        for (int quiet = 0, steps = 0; quiet < 8; steps++) {
            quiet = follow() ? 0 : quiet + 1;
            assertTrue(steps < 5_000, "the follower comes to no end");
        }
    }

    private void check() {
        List<Integer> numbers = new ArrayList<>();
        for (String line : stored) {
            if (!line.equals(RotatedLog.BANNER)) {
                assertTrue(line.matches("line \\d+ x*"), "foreign: " + line);
                int number = Integer.parseInt(line.split(" ", -1)[1]);
                assertEquals(RotatedLog.line(number), line, "foreign");
                assertFalse(numbers.contains(number), "twice: " + line);
                numbers.add(number);
            }
        }
        List<Integer> missing = log.held();
        missing.removeAll(numbers);
        assertEquals(List.of(), missing, "missing");
        assertEquals(numbers.stream().sorted().toList(), numbers, "out of order");
        assertEquals(
                List.of(),
                trace.stream()
                        .filter(note -> note.matches(".*(breaks off|no end|can't be read).*"))
                        .toList());
    }

    private final class Producer implements Follower.Requests {
        private final String id;
        private long seq;

        Producer(String id, long seq) {
            this.id = id;
            this.seq = seq;
        }

        @Override
        public String producer() {
            return id;
        }

        @Override
        public long seq() {
            return seq;
        }

        @Override
        public void send(List<byte[]> lines) {
            mayBeKilled();
            if (requests.add(id + "/" + seq++)) {
                List<String> texts = lines.stream()
                        .map(line -> new String(line, StandardCharsets.UTF_8))
                        .toList();
                stored.addAll(texts);
                trace.add("stored "
                        + texts.stream()
                                .map(text -> text.replaceAll("line | x*$", ""))
                                .toList());
            }
            mayBeKilled();
        }

        private void mayBeKilled() {
            if (!calm && random.nextInt(12) == 0) {
                throw new Killed();
            }
        }
    }

    /** A kill loses nothing that was written, so the simulation needn't wait for the disk. */
    private static final class UnforcedState extends FollowState {
        UnforcedState(Path path) {
            super(path);
        }

        @Override
        void force() {}
    }
}
