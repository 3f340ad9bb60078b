package dev.tidemark.adopt;

import dev.tidemark.event.id.EntryCount;
import dev.tidemark.livelog.SourceEntry;
import java.util.List;

/**
 * The outcome of a poll.
 *
 * @param kind the action to take
 * @param readPosition the position from which reading continues: the first of the entries gets its next ordinal
 * @param entries new entries to take
 * @param gone number of entries that were removed unread among them, after them, or among earlier pages that were too full to count
 */
record PollResult(Kind kind, ReadPosition readPosition, List<SourceEntry> entries, long gone) {
    enum Kind {
        /** Take the entries, if there are any. */
        TAKE,
        /** Only a full poll can decide. */
        ASK_MORE,
        /** There is no stream with this key now. */
        AWAY,
        /** The key was recreated, and its ids begin again: end this history, and read the key from its beginning. */
        START_ANEW
    }

    static PollResult only(Kind kind, ReadPosition readPosition) {
        return new PollResult(kind, readPosition, List.of(), 0);
    }

    /** The ordinal of an entry. */
    long ordinal(int index) {
        return EntryCount.plus(readPosition.next(), index);
    }

    /** The read position after the entries. */
    ReadPosition end() {
        if (entries.isEmpty()) {
            return gone == 0 ? readPosition : readPosition.with(EntryCount.plus(readPosition.next(), gone), true);
        }
        int last = entries.size() - 1;
        ReadPosition end = ReadPosition.after(Anchor.of(entries.get(last)), ordinal(last));
        return gone == 0 ? end : end.with(EntryCount.plus(end.next(), gone), true);
    }
}
