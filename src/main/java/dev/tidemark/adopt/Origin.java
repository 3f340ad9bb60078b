package dev.tidemark.adopt;

import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.SourceKey;
import org.jspecify.annotations.Nullable;

/** The way in which a key came to be adopted. The origin decides whether entries that are gone at the first poll count as lost. */
enum Origin {
    /** A user has named the key. The stream begins with the first poll. */
    NAMED,
    /** A rule matches the key. If the stream is of a process that was killed, this counts as {@link #FOUND}, else as {@link #NAMED}. */
    MATCHING,
    /** A rule found a key that was there before. The stream begins with the first poll, but the key must not be gone by then. */
    FOUND,
    /** Redis has reported a new key that matches a rule. The stream begins with the key's first entry. */
    CREATED;

    /** True if a rule saw a stream under the key. */
    boolean sawKey(boolean inherited) {
        return this == MATCHING ? inherited : this != NAMED;
    }

    /** The read position of a stream of this process before its first poll. */
    ReadPosition start() {
        return this == CREATED ? ReadPosition.ANEW : ReadPosition.START;
    }

    /**
     * The read position of a stream whose beginning a killed process didn't store. Entries that are gone may be lost, unless the key is empty and has been
     * unchanged since the adoption.
     */
    static ReadPosition unnoted(@Nullable SourceKey key, long createdMs) {
        if (key == null || key.added() <= key.length()) {
            return ReadPosition.START;
        }
        Position last = key.last();
        boolean unchanged = key.length() == 0 && last.hasTime() && last.ms() < createdMs;
        return unchanged
                ? ReadPosition.START
                : new ReadPosition(null, 0, 1, /* lost= */ false, /* begun= */ true, /* wasAbsent= */ true);
    }
}
