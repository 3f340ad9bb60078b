package dev.tidemark.resp.protocol;

import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Adjacent requests that are carried out together, so that they wait for the disk only once: {@code XADD}s to one key, or {@code XACK}s to one group. Each gets
 * a reply of its own. Any other request is a pipeline by itself.
 *
 * @param requests at least one. If there are more, each has the least number of words of its command
 * @param bytes heap that they take, approximately
 */
public record Pipeline(List<Request> requests, int bytes) {
    /**
     * Most bytes of joined requests. As events they may be six times as large, and must still fit into a call to another node.
     */
    private static final int BYTES_MAX = 640 << 10;

    private static final int ADD_WORDS_MIN = 5;
    private static final int ACK_WORDS_MIN = 4;

    /**
     * Joins a request with the following ones that have arrived completely. Leaves all other bytes in the buffer.
     *
     * @param requestsMax most requests of the pipeline
     */
    static Pipeline take(Request first, ByteBuf in, int requestsMax) {
        if (requestsMax == 1 || !joins(first, first)) {
            return new Pipeline(List.of(first), first.bytes());
        }
        List<Request> requests = new ArrayList<>(List.of(first));
        int bytes = first.bytes();
        RequestParser ahead = new RequestParser();
        while (requests.size() < requestsMax) {
            int start = in.readerIndex();
            Request next = wholeOrNull(ahead, in);
            if (next == null || !joins(first, next) || bytes + next.bytes() > BYTES_MAX) {
                in.readerIndex(start);
                break;
            }
            requests.add(next);
            bytes += next.bytes();
        }
        return new Pipeline(requests, bytes);
    }

    private static @Nullable Request wholeOrNull(RequestParser ahead, ByteBuf in) {
        try {
            return ahead.parse(in, true);
        } catch (ErrorReply toldInItsTurn) {
            return null;
        }
    }

    private static boolean joins(Request first, Request next) {
        if (first.is(0, "xadd")) {
            return next.is(0, "xadd") && next.count() >= ADD_WORDS_MIN && Arrays.equals(first.word(1), next.word(1));
        }
        return first.is(0, "xack")
                && next.is(0, "xack")
                && next.count() >= ACK_WORDS_MIN
                && Arrays.equals(first.word(1), next.word(1))
                && Arrays.equals(first.word(2), next.word(2));
    }

    /** Cuts requests into pipelines. */
    public static List<Pipeline> of(List<Request> all) {
        List<Pipeline> pipelines = new ArrayList<>();
        for (int from = 0, to; from < all.size(); from = to) {
            Request first = all.get(from);
            int bytes = first.bytes();
            for (to = from + 1; to < all.size() && joins(first, first) && joins(first, all.get(to)); to++) {
                bytes += all.get(to).bytes();
            }
            pipelines.add(new Pipeline(all.subList(from, to), bytes));
        }
        return pipelines;
    }
}
