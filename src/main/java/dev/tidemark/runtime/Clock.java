package dev.tidemark.runtime;

/**
 * Source of time. Everything that decides by time takes one, so that tests and simulations can control it. A server uses a
 * {@code CheckedClock}. Any thread.
 */
public interface Clock {
    /** The time of day, Unix milliseconds; may step in both directions. */
    long wallMs();

    /** Monotonic time in nanoseconds from an arbitrary origin. */
    long monotonicNs();

    /** The latest time that may be true, Unix milliseconds. It is above {@link #wallMs} while a jump ahead isn't believed yet. */
    default long latestMs() {
        return wallMs();
    }

    /** The time by which data is removed and streams end, Unix milliseconds. It is below {@link #wallMs} while a long pause is in doubt. */
    default long retentionMs() {
        return wallMs();
    }

    /** Reason why nothing may be stored with this clock now, in words; empty if there is none. */
    default String trouble() {
        return "";
    }

    /** Any other doubt about this clock now, in words; empty if there is none. */
    default String doubt() {
        return "";
    }

    /** The machine's clock. No other code reads the time from the JDK. */
    Clock MACHINE = new Clock() {
        @Override
        public long wallMs() {
            return System.currentTimeMillis();
        }

        @Override
        public long monotonicNs() {
            return System.nanoTime();
        }
    };

    static Clock system() {
        return MACHINE;
    }
}
