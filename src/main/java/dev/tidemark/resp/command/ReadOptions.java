package dev.tidemark.resp.command;

import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.Request;
import java.util.List;
import java.util.Locale;

/**
 * The arguments of {@code XREAD} and {@code XREADGROUP}.
 *
 * @param count most entries of each stream; 0 if the client names no number
 * @param blockMs longest wait; 0 for ever, negative for none
 * @param groupAt index of the group's name among the words, which the consumer's name follows; 0 for {@code XREAD}
 * @param claimMs idle time from which pending entries are claimed; negative without {@code CLAIM}
 * @param ids one for each key, not yet checked
 */
public record ReadOptions(
        long count, long blockMs, int groupAt, boolean noAck, long claimMs, List<byte[]> keys, List<byte[]> ids) {
    /** Longest wait. A timer can't accept every number that a client may send. */
    private static final long BLOCK_MS_MAX = 365L * 24 * 3_600_000;

    public static ReadOptions parse(Request request, boolean ofGroup) {
        long count = 0;
        long blockMs = -1;
        int groupAt = 0;
        long claimMs = -1;
        boolean noAck = false;
        for (int i = 1; i < request.count(); i++) {
            String option = request.name(i);
            int more = request.count() - i - 1;
            if (option.equals("block") && more > 0) {
                i++;
                blockMs = blockMs(request, i);
            } else if (option.equals("count") && more > 0) {
                i++;
                count = Math.max(0, request.number(i));
            } else if (option.equals("streams") && more > 0) {
                checkStreams(more, ofGroup && groupAt == 0);
                List<byte[]> rest = request.words().subList(i + 1, request.count());
                return new ReadOptions(
                        count,
                        blockMs,
                        groupAt,
                        noAck,
                        claimMs,
                        rest.subList(0, more / 2),
                        rest.subList(more / 2, more));
            } else if (!option.equals("noack")
                    && !(option.equals("group") && more > 1)
                    && !(option.equals("claim") && more > 0)) {
                break;
            } else if (!ofGroup) {
                throw ErrorReply.error("The " + option.toUpperCase(Locale.ROOT)
                        + " option is only supported by XREADGROUP. You called XREAD instead.");
            } else if (option.equals("noack")) {
                noAck = true;
            } else if (option.equals("claim")) {
                i++;
                claimMs = claimMs(request, i);
            } else {
                groupAt = i + 1;
                i += 2;
            }
        }
        throw ErrorReply.syntax();
    }

    private static long blockMs(Request request, int word) {
        long blockMs = request.number(word, ErrorReply.error("timeout is not an integer or out of range"));
        if (blockMs < 0) {
            throw ErrorReply.error("timeout is negative");
        }
        return Math.min(blockMs, BLOCK_MS_MAX);
    }

    private static long claimMs(Request request, int word) {
        long claimMs = request.number(word, ErrorReply.error("min-idle-time is not an integer or out of range"));
        if (claimMs < 0) {
            throw ErrorReply.error("min-idle-time must be a positive integer");
        }
        return claimMs;
    }

    private static void checkStreams(int words, boolean lacksGroup) {
        if (words % 2 != 0) {
            throw ErrorReply.error(
                    "Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.");
        }
        if (lacksGroup) {
            throw ErrorReply.error("Missing GROUP option for XREADGROUP");
        }
    }
}
