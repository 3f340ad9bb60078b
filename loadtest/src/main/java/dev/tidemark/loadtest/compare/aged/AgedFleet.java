package dev.tidemark.loadtest.compare.aged;

import dev.tidemark.loadtest.Events;
import java.time.Instant;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * The history of a fleet: devices whose events are spread evenly over some days, and quiet streams without events.
 *
 * @param eventsEach number of events of each device; a multiple of {@link #EVENTS_A_DAY}
 * @param endMs the midnight at which the history ends
 */
record AgedFleet(Events payload, int devices, int quiet, int eventsEach, int days, long endMs) {
    static final int EVENTS_A_DAY = 24;
    static final String DEVICES = "device-";

    private static final long DAY_MS = TimeUnit.DAYS.toMillis(1);

    /** An id is {@code EVT} and eleven digits of a number: the milliseconds since 2024, followed by 22 bits. */
    private static final long ID_EPOCH_MS =
            Instant.parse("2024-01-01T00:00:00Z").toEpochMilli();

    private static final int ID_LOW_BITS = 22;
    private static final int ID_DIGITS = 11;
    private static final String DIGITS = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

    /** A fleet whose history ends at the last midnight before {@code nowMs}, in UTC. */
    static AgedFleet of(Events payload, int devices, int quiet, int days, long nowMs) {
        long daysMax = (nowMs - ID_EPOCH_MS) / DAY_MS;
        if (days > daysMax) {
            throw new IllegalArgumentException(
                    "--days has " + days + "; at most " + daysMax + " are allowed, because ids begin in 2024");
        }
        return new AgedFleet(payload, devices, quiet, days * EVENTS_A_DAY, days, nowMs - nowMs % DAY_MS);
    }

    /** The same events in a tenth of the days. */
    AgedFleet dense() {
        return new AgedFleet(payload, devices, quiet, eventsEach, Math.max(1, days / 10), endMs);
    }

    /** A tenth of the devices, without the quiet streams. */
    AgedFleet tenth() {
        return new AgedFleet(payload, Math.max(1, devices / 10), 0, eventsEach, days, endMs);
    }

    static String device(int device) {
        return String.format(Locale.ROOT, "%s%05d", DEVICES, device);
    }

    static String quiet(int stream) {
        return String.format(Locale.ROOT, "quiet-%05d", stream);
    }

    /** Number of the events of all devices. */
    long events() {
        return (long) devices * eventsEach;
    }

    /** The payload of a device's event. Indexes from {@link #eventsEach} on are those of later appends. */
    String event(int device, int index) {
        return payload.at(31L * device + index);
    }

    /** Each event lies in the middle of its share of the time. */
    long ms(int index) {
        long spanMs = days * DAY_MS;
        return endMs - spanMs + spanMs * (2L * index + 1) / (2L * eventsEach);
    }

    /** The first id of a millisecond. */
    static String id(long ms) {
        char[] digits = new char[ID_DIGITS];
        long rest = (ms - ID_EPOCH_MS) << ID_LOW_BITS;
        for (int i = ID_DIGITS - 1; i >= 0; i--) {
            digits[i] = DIGITS.charAt((int) (rest % DIGITS.length()));
            rest /= DIGITS.length();
        }
        return "EVT" + new String(digits);
    }
}
