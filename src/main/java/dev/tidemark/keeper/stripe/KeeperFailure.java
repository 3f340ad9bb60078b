package dev.tidemark.keeper.stripe;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.Problem.Stored;
import dev.tidemark.event.id.StripeId;

/**
 * An unexpected failure of a stripe's keeper: a defect, or an entry that the keeper can't handle. The keeper's state
 * isn't trusted after that, so a new keeper takes over, fences the stripe so that Redis refuses the old keeper's late
 * appends, and reads again what is stored. If the new one fails too, the pauses between tries grow. So an entry that
 * breaks every keeper doesn't keep the event loop busy.
 *
 * @param count consecutive failures, each within {@link #CALM_NS} of the one before; 0 for none
 * @param atNs time of the failure, monotonic
 * @param lastId last id that the keeper assigned; entries up to it may still reach Redis
 * @param what the message for log and health; empty for none
 */
public record KeeperFailure(int count, long atNs, Position lastId, String what) {
    public static final KeeperFailure NONE = new KeeperFailure(0, 0, Position.ZERO, "");

    /** The pause after the first failure. It doubles with each further one, at most {@link #DOUBLINGS_MAX} times. */
    private static final long PAUSE_NS_MIN = 100_000_000;

    private static final int DOUBLINGS_MAX = 8;
    /** Time after which a failure is forgotten. */
    private static final long CALM_NS = 300_000_000_000L;

    /** The next failure of the same stripe. */
    KeeperFailure next(StripeId stripe, Throwable cause, long nowNs, Position newestId) {
        int inARow = count > 0 && nowNs - atNs < CALM_NS ? count + 1 : 1;
        String text =
                "stripe " + stripe + " failed unexpectedly (" + cause + ") and is opened again; the log says more";
        return new KeeperFailure(inARow, nowNs, Position.max(lastId, newestId), text);
    }

    /**
     * Counts a failed opening, such as one while Redis is unreachable, so that the pause grows. Changes nothing unless
     * a keeper has failed before.
     */
    KeeperFailure again(long nowNs) {
        return happened() ? new KeeperFailure(count + 1, nowNs, lastId, what) : this;
    }

    boolean happened() {
        return count > 0;
    }

    /** True if it is too early for another try. */
    boolean pauses(long nowNs) {
        return happened() && nowNs - atNs < PAUSE_NS_MIN << Math.min(count - 1, DOUBLINGS_MAX);
    }

    /** The message for health; empty if the failure was long ago. */
    public String lately(long nowNs) {
        return happened() && nowNs - atNs < CALM_NS ? what : "";
    }

    /** The response to a request that can't be served because of this failure. */
    public Problem problem(Stored stored) {
        return Problem.unavailable(stored, what);
    }
}
