package dev.tidemark.resp.protocol;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Problem;

/**
 * A refusal as a Redis client gets it: a code in capitals, then a sentence. Where Redis has the same refusal, the words are those of Redis 7.0, because clients
 * match on them. No stack trace is recorded, because most refusals are the sender's mistakes.
 */
public final class ErrorReply extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** @param text the code and the sentence */
    public ErrorReply(String text) {
        super(text, null, false, false);
    }

    /** An error without a code of its own. */
    public static ErrorReply error(String sentence) {
        return new ErrorReply("ERR " + sentence);
    }

    public static ErrorReply syntax() {
        return error("syntax error");
    }

    public static ErrorReply notAnInteger() {
        return error("value is not an integer or out of range");
    }

    public static ErrorReply noSuchKey() {
        return error("no such key");
    }

    public static ErrorReply noAuth() {
        return new ErrorReply("NOAUTH Authentication required.");
    }

    /** Builds the error for bytes that aren't a request. The connection then closes, because the start of the next request is unknown. */
    static ErrorReply protocol(String sentence) {
        return error("Protocol error: " + sentence);
    }

    /** The reply for a problem that a command has met. */
    public static ErrorReply of(Problem problem) {
        return switch (problem.kind()) {
            case UNAUTHORIZED -> noAuth();
            case FORBIDDEN -> new ErrorReply("NOPERM " + problem.detail());
            case UNAVAILABLE, OVERLOADED -> new ErrorReply("TRYAGAIN " + problem.detail());
            case EXPIRED -> new ErrorReply("GAP " + problem.detail() + resumeHint(problem));
            default -> error(problem.detail());
        };
    }

    /** Returns an error's ending that names the position after a gap, as a Redis id; empty if that is unknown. */
    private static String resumeHint(Problem gap) {
        Cursor cursor = gap.fields().get("cursor") instanceof String text ? Cursor.parseOrNull(text) : null;
        return cursor == null ? "" : "; go on after " + cursor.position().entryId();
    }

    public String text() {
        return String.valueOf(getMessage());
    }
}
