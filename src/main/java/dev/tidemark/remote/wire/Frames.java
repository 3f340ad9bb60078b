package dev.tidemark.remote.wire;

import dev.tidemark.event.id.Problem;
import org.jspecify.annotations.Nullable;

/**
 * The messages on a link. One node sends calls and pings, and the other responds to each, in any order.
 *
 * <pre>
 *  length of the rest (4 bytes) | id (4 bytes) | kind | content
 *
 *  C  call      shard | name of the operation | count | arguments
 *  R  result    the value
 *  F  failure   a Problem
 *  A  away      nothing: the node doesn't have the shard at the moment
 *  P  ping      nothing; the response is the same frame
 * </pre>
 *
 * <p>The methods that read take a frame without its length, as {@link FrameReader} returns it.
 */
public final class Frames {
    public static final int CALL_BYTES_MAX = 4 << 20;

    /**
     * Largest response. Has room for the largest event, even if its JSON needs six bytes for each byte of the payload.
     */
    public static final int RESPONSE_BYTES_MAX = 192 << 20;

    /** Bytes of id and kind. */
    static final int HEAD_BYTES = 5;

    private static final int CALL = 'C';
    private static final int RESULT = 'R';
    private static final int FAILURE = 'F';
    private static final int NOT_HERE = 'A';
    private static final int PING = 'P';

    private Frames() {}

    /** A call that has arrived. */
    @SuppressWarnings("ArrayRecordComponent") // nobody compares calls
    public record Call(
            int shard, Operation operation, @Nullable Object[] arguments) {}

    private static WireOut begin(int id, int kind, int bytesMax) {
        WireOut out = new WireOut(bytesMax);
        out.fixed(0);
        out.fixed(id);
        out.octet(kind);
        return out;
    }

    private static WireOut end(WireOut frame) {
        frame.end(Integer.BYTES);
        return frame;
    }

    /**
     * A call that gets its id later.
     *
     * @throws Problem if it is too large
     */
    public static WireOut call(int shard, Operation operation, @Nullable Object[] arguments) {
        WireOut out = begin(0, CALL, CALL_BYTES_MAX);
        out.number(shard);
        out.text(operation.name());
        operation.writeArguments(out, arguments);
        return end(out);
    }

    public static void identify(WireOut call, int id) {
        WireOut.fixed(call.array(), Integer.BYTES, id);
    }

    /** @throws Problem if it is too large */
    public static WireOut result(int id, Operation operation, @Nullable Object value) {
        WireOut out = begin(id, RESULT, RESPONSE_BYTES_MAX);
        operation.result.write(out, value);
        return end(out);
    }

    public static WireOut failure(int id, Problem problem) {
        WireOut out = begin(id, FAILURE, RESPONSE_BYTES_MAX);
        PlainValues.writeProblem(out, problem);
        return end(out);
    }

    public static WireOut notHere(int id) {
        return end(begin(id, NOT_HERE, CALL_BYTES_MAX));
    }

    /** A ping. Its id is 0, which no call has. */
    public static WireOut ping() {
        return end(begin(0, PING, CALL_BYTES_MAX));
    }

    public static int id(byte[] frame) {
        return WireIn.fixed(frame, 0);
    }

    public static boolean isPing(byte[] frame) {
        return frame[Integer.BYTES] == PING;
    }

    public static boolean isNotHere(byte[] frame) {
        return frame[Integer.BYTES] == NOT_HERE;
    }

    /** @throws Problem if the frame is no call that this version knows */
    public static Call readCall(byte[] frame, Operations known) {
        WireIn in = new WireIn(frame);
        try {
            if (kind(in) != CALL) {
                throw new IllegalArgumentException("it is no call");
            }
            int shard = in.integer();
            String name = in.text();
            Operation operation = known.named(name);
            if (operation == null) {
                throw new Problem(
                        Problem.Kind.NOT_IMPLEMENTED,
                        "the node with shard " + shard + " doesn't know the call " + Problem.quote(name)
                                + "; upgrade that node");
            }
            return new Call(shard, operation, operation.readArguments(in));
        } catch (IllegalArgumentException wrong) {
            throw unreadable(wrong);
        }
    }

    /** @throws Problem the failure that the frame holds, or one that says why it can't be read */
    public static @Nullable Object readResult(WireIn frame, Operation operation) {
        try {
            return switch (kind(frame)) {
                case RESULT -> operation.result.read(frame);
                case FAILURE -> throw PlainValues.problem(frame);
                default -> throw new IllegalArgumentException("it is no answer");
            };
        } catch (IllegalArgumentException wrong) {
            throw unreadable(wrong);
        }
    }

    private static int kind(WireIn frame) {
        var unusedId = frame.fixed();
        return frame.octet();
    }

    private static Problem unreadable(IllegalArgumentException wrong) {
        return new Problem(Problem.Kind.INTERNAL, "a message of another node can't be read: " + wrong.getMessage())
                .causedBy(wrong);
    }
}
