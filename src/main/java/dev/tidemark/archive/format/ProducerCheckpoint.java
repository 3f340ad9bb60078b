package dev.tidemark.archive.format;

import dev.tidemark.event.StoredRequest;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Splits a checkpoint into excerpts of moderate size, and joins them again. A checkpoint holds all requests of
 * producers that are remembered at one point of an archive.
 */
public final class ProducerCheckpoint {
    /** A part ends with the request that reaches this size. */
    static final int PART_BYTES = 32 << 10;

    private ProducerCheckpoint() {}

    /**
     * One excerpt of a checkpoint.
     *
     * @param stripe stripe of the requests
     * @param number from 0
     * @param of number of parts of the checkpoint
     */
    public record Part(int stripe, int number, int of, List<StoredRequest> requests) {
        public int bytesMax() {
            return ExcerptCodec.PRODUCERS_BYTES
                    + requests.stream().mapToInt(RequestBytes::bytesMax).sum();
        }
    }

    /** Cuts requests into at least one part, because a checkpoint may say that nothing is remembered. */
    public static List<Part> parts(Map<Integer, List<StoredRequest>> requests) {
        List<Part> cut = new ArrayList<>();
        requests.forEach((stripe, ofStripe) -> cut(stripe, ofStripe, cut));
        if (cut.isEmpty()) {
            cut.add(new Part(0, 0, 1, List.of()));
        }
        return cut.stream()
                .map(part -> new Part(part.stripe, part.number, cut.size(), part.requests))
                .toList();
    }

    private static void cut(int stripe, List<StoredRequest> requests, List<Part> cut) {
        List<StoredRequest> part = new ArrayList<>();
        int bytes = 0;
        for (StoredRequest request : requests) {
            part.add(request);
            bytes += RequestBytes.bytesMax(request);
            if (bytes >= PART_BYTES) {
                cut.add(new Part(stripe, cut.size(), 0, part));
                part = new ArrayList<>();
                bytes = 0;
            }
        }
        if (!part.isEmpty()) {
            cut.add(new Part(stripe, cut.size(), 0, part));
        }
    }

    /** Encodes the requests of one stripe, to be stored outside the archive. */
    public static byte[] encode(List<StoredRequest> requests) {
        ByteBuffer to = ByteBuffer.allocate(
                        requests.stream().mapToInt(RequestBytes::bytesMax).sum())
                .order(ByteOrder.LITTLE_ENDIAN);
        StoredRequest before = null;
        for (StoredRequest request : requests) {
            RequestBytes.put(to, request, before);
            before = request;
        }
        return Arrays.copyOf(to.array(), to.position());
    }

    public static List<StoredRequest> decode(byte[] encoded) {
        ByteBuffer from = ByteBuffer.wrap(encoded).order(ByteOrder.LITTLE_ENDIAN);
        List<StoredRequest> requests = new ArrayList<>();
        while (from.hasRemaining()) {
            requests.add(RequestBytes.request(from, requests.isEmpty() ? null : requests.get(requests.size() - 1)));
        }
        return requests;
    }

    /** Joins parts as they are read. A checkpoint that a crash cut short never becomes whole. */
    public static final class Join {
        private final List<Part> parts = new ArrayList<>();

        /** Adds a part. Returns all parts once the last one is there, and null before. */
        @Nullable
        public List<Part> add(Part part) {
            // A part out of order shows that the previous checkpoint is over, or was cut short. Start again. The new
            // part is kept only if it is part 0.
            if (part.number != parts.size()) {
                parts.clear();
            }
            if (part.number == parts.size()) {
                parts.add(part);
            }
            return parts.size() == part.of ? List.copyOf(parts) : null;
        }
    }
}
