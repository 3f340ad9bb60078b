package dev.tidemark.resp.command;

import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.Request;
import org.jspecify.annotations.Nullable;

/**
 * The options of {@code XADD} and {@code XTRIM}. Those for trimming are checked as Redis checks them, and then have no effect: they could only mean the live
 * log, which the stream's settings bound.
 *
 * @param creates false for {@code NOMKSTREAM}
 * @param idAt index of the id among the words; the number of words if there is none
 * @param id null for {@code *}
 * @param choosesSeq true for {@code ms-*}
 * @param empties true for {@code MAXLEN 0}
 * @param once null without {@code IDMP} and {@code IDMPAUTO}
 */
record AddOptions(
        boolean creates,
        int idAt,
        @Nullable EntryId id,
        boolean choosesSeq,
        boolean empties,
        @Nullable Idempotence once) {

    /** @param adds false for {@code XTRIM} */
    static AddOptions parse(Request request, boolean adds) {
        Trim trim = new Trim();
        boolean creates = true;
        Idempotence once = null;
        int i = 2;
        while (i < request.count()) {
            int behind = trim.take(request, i);
            if (behind > i) {
                i = behind;
            } else if (!adds) {
                throw ErrorReply.syntax();
            } else if (request.is(i, "nomkstream")) {
                creates = false;
                i++;
            } else if (Idempotence.isAt(request, i)) {
                if (once != null) {
                    throw ErrorReply.error("syntax error, IDMP/IDMPAUTO specified multiple times");
                }
                once = Idempotence.at(request, i);
                i += once.words().size() + 1;
            } else {
                break;
            }
        }
        AddOptions options = i == request.count() || request.is(i, "*")
                ? new AddOptions(creates, i, null, false, trim.empties, once)
                : withId(creates, i, request.word(i));
        if (once != null && options.id != null) {
            throw ErrorReply.error("syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs");
        }
        trim.check(adds);
        return options;
    }

    private static AddOptions withId(boolean creates, int at, byte[] word) {
        int last = word.length - 1;
        boolean choosesSeq = last > 0 && word[last - 1] == '-' && word[last] == '*';
        byte[] id = word.clone();
        if (choosesSeq) {
            id[last] = '0';
        }
        return new AddOptions(creates, at, EntryId.exact(id), choosesSeq, false, null);
    }

    private static final class Trim {
        private boolean hasStrategy;
        private boolean isRough;
        private boolean hasPolicy;
        private boolean empties;
        /** The value of {@code LIMIT}; negative if there is none. */
        private long limit = -1;

        /** Parses the option at an index, if it is one for trimming. Returns the index after the parsed words. */
        int take(Request request, int at) {
            if (!hasPolicy && (request.is(at, "keepref") || request.is(at, "delref") || request.is(at, "acked"))) {
                hasPolicy = true;
                return at + 1;
            }
            int more = request.count() - at - 1;
            if (more > 0 && request.is(at, "limit")) {
                limit = notNegative(request.number(at + 1), "LIMIT");
                return at + 2;
            }
            boolean byLength = request.is(at, "maxlen");
            if (more == 0 || !(byLength || request.is(at, "minid"))) {
                return at;
            }
            if (hasStrategy) {
                throw ErrorReply.error("syntax error, MAXLEN and MINID options at the same time are not compatible");
            }
            hasStrategy = true;
            isRough = more > 1 && request.is(at + 1, "~");
            int value = isRough || (more > 1 && request.is(at + 1, "=")) ? at + 2 : at + 1;
            var unused = byLength ? notNegative(request.number(value), "MAXLEN") : EntryId.exact(request.word(value));
            empties = byLength && request.is(value, "0");
            return value + 1;
        }

        private static long notNegative(long number, String option) {
            if (number < 0) {
                throw ErrorReply.error("The " + option + " argument must be >= 0.");
            }
            return number;
        }

        void check(boolean adds) {
            if (limit > 0 && !hasStrategy) {
                throw ErrorReply.error("syntax error, LIMIT cannot be used without specifying a trimming strategy");
            }
            if (!adds && !hasStrategy) {
                throw ErrorReply.error("syntax error, XTRIM must be called with a trimming strategy");
            }
            if (limit >= 0 && !isRough) {
                throw ErrorReply.error("syntax error, LIMIT cannot be used without the special ~ option");
            }
        }
    }
}
