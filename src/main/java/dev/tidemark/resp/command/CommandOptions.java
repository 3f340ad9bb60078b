package dev.tidemark.resp.command;

/**
 * The operator's choices for commands.
 *
 * @param entriesMax most entries of each stream in the reply to a read without COUNT
 * @param skipsBlanks true for {@code resp.erased: skip}
 * @param ignoresXdel true for {@code resp.xdel: ignore}
 */
public record CommandOptions(int entriesMax, OnGap onGap, OnExpire onExpire, boolean skipsBlanks, boolean ignoresXdel) {
    /** Creates options with the defaults for erased events and {@code XDEL}. */
    public CommandOptions(int entriesMax, OnGap onGap, OnExpire onExpire) {
        this(entriesMax, onGap, onExpire, false, false);
    }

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
