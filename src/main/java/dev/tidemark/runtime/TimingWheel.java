package dev.tidemark.runtime;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The deadlines of many connections or streams. A tick visits only those that are due. A visit may come early, so the visited object checks its own
 * timestamps, and a deadline that moves to a later time needs no call. Owned by one event loop.
 *
 * <p>A slot is a set of numbers, because each reference that is stored into an old object lengthens the collector's next pause.
 */
public final class TimingWheel {
    public static final long TICK_MS = 100;
    /** The wait of an object that polls for a condition. */
    public static final long POLL_NS = 300_000_000;
    /** The wait of an object that needs no further visit. */
    public static final long DONE = Long.MAX_VALUE;
    /** The wait of an object that has no deadline now. */
    public static final long IDLE = DONE - 1;

    private static final Logger LOG = LoggerFactory.getLogger(TimingWheel.class);
    private static final long TICK_NS = TICK_MS * 1_000_000;
    private static final int SLOTS = 256;

    /** An object with deadlines. */
    public interface Timed {
        /** Does the work that is due, and returns the nanoseconds until the next deadline. */
        long visit(long nowNs);
    }

    private final BitSet[] slots = new BitSet[SLOTS];
    private final BitSet due = new BitSet();
    private final BitSet used = new BitSet();
    private final List<@Nullable Alarm> alarms = new ArrayList<>();
    private long tick;
    private long advancedNs;

    public TimingWheel(long nowNs) {
        advancedNs = nowNs;
        Arrays.setAll(slots, slot -> new BitSet());
    }

    /** Visits an object from the next tick on. */
    public Alarm add(Timed timed) {
        Alarm alarm = new Alarm(used.nextClearBit(0), timed);
        used.set(alarm.number);
        if (alarm.number == alarms.size()) {
            alarms.add(alarm);
        } else {
            alarms.set(alarm.number, alarm);
        }
        alarm.wake();
        return alarm;
    }

    /** Visits all objects within the next three ticks. */
    public void wakeAll() {
        used.stream().forEach(number -> alarm(number).within(1 + number % 3));
    }

    /** Moves on by the time that has passed, and at least by one tick. */
    public void advance(long nowNs) {
        long passed = Math.floorDiv(nowNs, TICK_NS) - Math.floorDiv(advancedNs, TICK_NS);
        advancedNs = nowNs;
        for (long left = Math.max(1, Math.min(SLOTS, passed)); left > 0; left--) {
            BitSet slot = slot(++tick);
            due.or(slot);
            slot.clear();
        }
        for (int number = due.nextSetBit(0); number >= 0; number = due.nextSetBit(number + 1)) {
            alarm(number).visit(nowNs);
        }
        due.clear();
    }

    private BitSet slot(long ofTick) {
        return slots[(int) (ofTick % SLOTS)];
    }

    private Alarm alarm(int number) {
        return Objects.requireNonNull(alarms.get(number));
    }

    /** An object's place in the wheel. */
    public final class Alarm {
        private final int number;
        private @Nullable Timed timed;
        private long dueTick = Long.MAX_VALUE;

        private Alarm(int number, Timed timed) {
            this.number = number;
            this.timed = timed;
        }

        /** Requests a visit at the next tick. */
        public void wake() {
            within(1);
        }

        /** Requests a visit after a wait, unless an earlier one is due. */
        public void wakeIn(long waitNs) {
            within(Math.max(1, Math.min(SLOTS - 1, (waitNs - 1) / TICK_NS + 1)));
        }

        /** Ends the visits for good, and releases the object. */
        public void cancel() {
            if (timed != null) {
                timed = null;
                slot(dueTick).clear(number);
                due.clear(number);
                used.clear(number);
                alarms.set(number, null);
            }
        }

        private void within(long ticks) {
            if (timed != null && tick + ticks < dueTick) {
                slot(dueTick).clear(number);
                dueTick = tick + ticks;
                slot(dueTick).set(number);
            }
        }

        private void visit(long nowNs) {
            dueTick = Long.MAX_VALUE;
            long waitNs = IDLE;
            try {
                waitNs = Objects.requireNonNull(timed).visit(nowNs);
            } catch (RuntimeException e) {
                LOG.error("checking deadlines failed", e);
            }
            if (waitNs == DONE) {
                cancel();
            } else {
                wakeIn(waitNs);
            }
        }
    }
}
