package dev.tidemark.server.config;

import dev.tidemark.runtime.Clock;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Timer;
import java.util.TimerTask;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A wall clock that is wrong on purpose, for tests of the whole server from outside. Once set, it differs from the machine's clock by
 * {@code offset} and runs {@code rate} times as fast. Monotonic time is the machine's. A file can set the clock again and again.
 * {@link #reload} is called by one thread, the clock is read by any.
 */
public final class TestClock implements Clock {
    private static final Logger LOG = LoggerFactory.getLogger(TestClock.class);
    private static final long POLL_MS = 50;

    private final Clock machine = Clock.system();
    private final Path file;
    private volatile Course course;
    private String read = "";

    /** Time of the clock at one moment, and its speed since then. */
    private record Course(long fromMs, long fromNs, double rate) {}

    private TestClock(Configuration configuration) {
        file = configuration.get(ConfigurationKey.TEST_CLOCK_FILE);
        course = course(
                configuration.get(ConfigurationKey.TEST_CLOCK_OFFSET),
                configuration.get(ConfigurationKey.TEST_CLOCK_RATE));
        LOG.warn("{}", warning());
    }

    /** The machine's own clock, unless a test wants another one. A test's clock polls its file. */
    public static Clock of(Configuration configuration) {
        if (!isWanted(configuration)) {
            return Clock.system();
        }
        TestClock clock = new TestClock(configuration);
        if (clock.file.equals(Path.of("none"))) {
            return clock;
        }
        clock.reload();
        // Not a timer of Vert.x, whose workers end before its timers.
        new Timer("test-clock", true)
                .schedule(
                        new TimerTask() {
                            @Override
                            public void run() {
                                clock.reload();
                            }
                        },
                        POLL_MS,
                        POLL_MS);
        return clock;
    }

    /** True if a test wants another clock than the machine's. */
    public static boolean isWanted(Configuration configuration) {
        return configuration.get(ConfigurationKey.TEST_CLOCK_OFFSET) != 0
                || configuration.get(ConfigurationKey.TEST_CLOCK_RATE).compareTo(BigDecimal.ONE) != 0
                || !configuration.get(ConfigurationKey.TEST_CLOCK_FILE).equals(Path.of("none"));
    }

    /** Warning for health and log that times aren't true here. */
    public static String warning() {
        return "test.clock_… is set: times aren't the machine's; never use it for events that matter";
    }

    private Course course(long offsetMs, BigDecimal rate) {
        return new Course(machine.wallMs() + offsetMs, machine.monotonicNs(), rate.doubleValue());
    }

    @Override
    public long wallMs() {
        Course now = course;
        return now.fromMs + (long) ((machine.monotonicNs() - now.fromNs) / 1e6 * now.rate);
    }

    @Override
    public long monotonicNs() {
        return machine.monotonicNs();
    }

    /** Reads the file, if there is one, and sets the clock if the file has changed. Blocking I/O. */
    void reload() {
        String text;
        try {
            text = Files.readString(file).strip();
        } catch (IOException e) {
            return; // There is none, or it may still come.
        }
        if (text.equals(read)) {
            return;
        }
        read = text;
        try {
            String[] words = (text + " 1").split("\\s+", -1);
            BigDecimal rate = ConfigurationKey.TEST_CLOCK_RATE.parse(words[1]);
            course = course(ConfigurationKey.TEST_CLOCK_OFFSET.parse(words[0]), rate);
            LOG.warn("the test's clock is now {} beside the machine's and runs {} times as fast", words[0], rate);
        } catch (IllegalArgumentException e) {
            LOG.error(
                    "{} is left alone: {}; allowed is an offset such as -3h and a rate such as 1",
                    file,
                    e.getMessage());
        }
    }
}
