package dev.tidemark.event.json;

/**
 * Thrown for a body that isn't what its type says; names the offset. Carries no stack trace, because the reader of a body converts this exception into a
 * problem.
 */
public final class MalformedBody extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int offset;

    /**
     * @param offset index into the decoded body
     * @param reason what is wrong there
     */
    public MalformedBody(int offset, String reason) {
        super(reason, null, false, false);
        this.offset = offset;
    }

    public int offset() {
        return offset;
    }

    public String reason() {
        return String.valueOf(getMessage());
    }
}
