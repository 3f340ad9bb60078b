package dev.tidemark.group;

import dev.tidemark.event.id.Position;
import org.jspecify.annotations.Nullable;

/**
 * The position after which a group continues. It is given in one of two ways: as a client's text ({@link #of}), or as a
 * position ({@link #at}).
 *
 * @param after {@code earliest}, {@code latest}, a cursor, an id, or a time that begins with its date. An id or a
 *     cursor that is ahead of the stream is refused
 * @param position if not null, it is used instead of {@code after}. Any value is allowed; zero stands for the earliest
 *     event
 */
public record Start(String after, @Nullable Position position) {

    public static final Start EARLIEST = of("earliest");
    public static final Start LATEST = of("latest");

    public static Start of(String after) {
        return new Start(after, null);
    }

    public static Start at(Position position) {
        return position.equals(Position.ZERO) ? EARLIEST : new Start("", position);
    }
}
