package dev.tidemark.livelog;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.StripeId;
import java.util.List;

/** The parts of {@link StripeAppender} that most fakes don't need. */
public interface BareStripeAppender extends StripeAppender {
    @Override
    default String delay() {
        return "";
    }

    @Override
    default NewEntries entries(StripeId stripe, List<Event> events, long packedBefore) {
        return new NewEntries(events, List.of(), packedBefore);
    }

    @Override
    default boolean waitsForReplicas(long silentMsMax) {
        return false;
    }
}
