package dev.tidemark.resp.command;

/**
 * The operator's choices for commands.
 *
 * @param entriesMax most entries of each stream in the reply to a read without COUNT
 * @param ignoresXdel true for {@code resp.xdel: ignore}
 */
public record CommandOptions(int entriesMax, OnGap onGap, OnExpire onExpire, boolean ignoresXdel) {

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
