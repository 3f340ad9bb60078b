package dev.tidemark.resp.command;

/**
 * The operator's choices for commands.
 *
 * @param entriesMax most entries of each stream in the reply to a read without COUNT
 */
public record CommandOptions(int entriesMax, OnGap onGap, OnExpire onExpire) {
    /** The values of {@code resp.on_gap}. */
    public enum OnGap {
        ERROR,
        ONCE,
        CONTINUE
    }

    /** The values of {@code resp.expire}. */
    public enum OnExpire {
        REFUSE,
        IGNORE,
        APPLY
    }
}
