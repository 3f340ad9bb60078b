package dev.tidemark.block;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.Producer;
import dev.tidemark.event.RequestIds;
import dev.tidemark.event.RequestMark;
import dev.tidemark.event.id.OrdinalRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The extras of an event in a block, as numbers and texts:
 *
 * <pre>
 *   parts        0 for no extras; else 1, plus 2 with a producer, plus 4 with a request, plus 8 with a sequence
 *   [producer]   id, epoch, seq
 *   [request]    body hash: high, low; number of events; number of starts, starts; number of lengths, lengths
 *   voided       number of ranges; first and last ordinal of each
 *   [sequence]   text
 * </pre>
 */
final class ExtrasBytes {
    private static final int PRESENT = 1;
    private static final int PRODUCER = 2;
    private static final int REQUEST = 4;
    private static final int SEQUENCE = 8;
    private static final int NUMBERS_MAX = 11 + 2 * RequestIds.RUNS_MAX;

    private ExtrasBytes() {}

    static long bytesMax(EventExtras extras) {
        Producer producer = extras.producer();
        String sequence = extras.sequence();
        return (producer == null ? 0 : 3L * producer.id().length())
                + (sequence == null ? 0 : 3L * sequence.length())
                + ColumnWriter.NUMBER_BYTES_MAX
                        * (NUMBERS_MAX + 2L * extras.voided().size());
    }

    static void write(@Nullable EventExtras extras, ColumnWriter to) {
        if (extras == null) {
            to.number(0);
            return;
        }
        Producer producer = extras.producer();
        RequestMark request = extras.request();
        String sequence = extras.sequence();
        to.number(PRESENT
                | (producer == null ? 0 : PRODUCER)
                | (request == null ? 0 : REQUEST)
                | (sequence == null ? 0 : SEQUENCE));
        if (producer != null) {
            to.text(producer.id());
            to.number(producer.epoch());
            to.number(producer.seq());
        }
        if (request != null) {
            to.number(request.body().high());
            to.number(request.body().low());
            to.number(request.ids().count());
            long[] starts = request.ids().starts();
            to.number(starts.length);
            for (long start : starts) {
                to.number(start);
            }
            int[] lengths = request.ids().lengths();
            to.number(lengths.length);
            for (int length : lengths) {
                to.number(length);
            }
        }
        to.number(extras.voided().size());
        for (OrdinalRange range : extras.voided()) {
            to.number(range.first());
            to.number(range.last());
        }
        if (sequence != null) {
            to.text(sequence);
        }
    }

    /** @throws IllegalArgumentException if the bytes aren't valid extras */
    static @Nullable EventExtras read(ColumnReader from) {
        int parts = from.upTo(PRESENT | PRODUCER | REQUEST | SEQUENCE);
        if (parts == 0) {
            return null;
        }
        Producer producer = (parts & PRODUCER) == 0 ? null : new Producer(from.text(), from.number(), from.number());
        RequestMark request = (parts & REQUEST) == 0 ? null : request(from);
        List<OrdinalRange> voided = new ArrayList<>();
        for (int left = from.count(); left > 0; left--) {
            voided.add(new OrdinalRange(from.number(), from.number()));
        }
        return new EventExtras(producer, request, voided, (parts & SEQUENCE) == 0 ? null : from.text());
    }

    private static RequestMark request(ColumnReader from) {
        BodyHash body = new BodyHash(from.number(), from.number());
        int count = from.upTo(Integer.MAX_VALUE);
        long[] starts = new long[from.upTo(RequestIds.RUNS_MAX)];
        Arrays.setAll(starts, i -> from.number());
        int[] lengths = new int[from.upTo(RequestIds.RUNS_MAX)];
        Arrays.setAll(lengths, i -> from.upTo(Integer.MAX_VALUE));
        return new RequestMark(body, RequestIds.restore(count, starts, lengths));
    }
}
