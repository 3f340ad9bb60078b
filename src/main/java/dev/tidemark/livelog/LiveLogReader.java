package dev.tidemark.livelog;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StripeId;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads a stripe's Redis stream. Any thread may call. A future completes on the caller's context, and fails with a {@link LiveLogException}: an error never
 * becomes an empty result.
 */
public interface LiveLogReader {
    /**
     * The oldest entries with {@code after < entry id <= through}, oldest first.
     *
     * @param count at most so many entries, 1 to 1,000
     */
    Future<LiveLogPage> range(StripeId stripe, Position after, Position through, int count);

    /**
     * The newest entries with {@code from <= entry id < before}, newest first.
     *
     * @param count at most so many entries, 1 to 1,000
     */
    Future<LiveLogPage> rangeReverse(StripeId stripe, Position before, Position from, int count);

    /** The state of the stripe's key. */
    Future<LiveLogState> state(StripeId stripe);

    /** The keys of all stripes of a stream together, as if they were one. */
    default Future<LiveLogState> state(StreamId stream, int stripes) {
        List<Future<LiveLogState>> states = new ArrayList<>();
        for (int i = 0; i < stripes; i++) {
            states.add(state(new StripeId(stream, i)));
        }
        return Future.join(states)
                .map(all -> LiveLogState.together(
                        states.stream().map(Future::result).toList()));
    }
}
