package dev.tidemark.event;

import dev.tidemark.event.id.OrdinalRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Extra data that few events have.
 *
 * @param producer fields that make the request exactly-once, if the writer gave them; only on the first event of the request
 * @param request body hash and ids of that request; only together with {@code producer}
 * @param voided ordinals of refused appends before this event, listed so that they don't count as lost
 * @param sequence the highest {@link WriterOrder#sequence} of the stream so far; only on the last event of a request
 */
public record EventExtras(
        @Nullable Producer producer,
        @Nullable RequestMark request,
        List<OrdinalRange> voided,
        @Nullable String sequence) {

    public EventExtras {
        if (request != null && producer == null) {
            throw new IllegalArgumentException("a request is marked for its producer only");
        }
        voided = List.copyOf(voided);
    }

    public EventExtras(@Nullable Producer producer, List<OrdinalRange> voided) {
        this(producer, null, voided);
    }

    public EventExtras(@Nullable Producer producer, @Nullable RequestMark request, List<OrdinalRange> voided) {
        this(producer, request, voided, null);
    }
}
