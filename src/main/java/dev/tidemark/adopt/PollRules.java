package dev.tidemark.adopt;

import dev.tidemark.event.id.EntryCount;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.SourceEntry;
import dev.tidemark.livelog.SourceKey;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Concludes from a response of Redis which entries are new, which are lost, and if the key is still the same one. The first rule that fits decides:
 *
 * <pre>
 *  no such key                                        absent
 *  the anchor's id with other fields                  written anew
 *  no anchor, an older entry that isn't ours          written anew
 *  the anchor comes first                             go on
 *  no anchor, an older one is ours, anchor deleted    go on
 *  no anchor, an older one is ours                    Redis came back with less: an unknown number is lost
 *  no anchor, nothing older, all below the anchor     written anew, but empty: the next entry decides
 *  no anchor, nothing older                           trimmed past us: Redis's counter shows how many are lost
 * </pre>
 *
 * Pure: the same response at the same read position has the same outcome. So a loss that isn't archived yet is found again after a kill.
 *
 * <p>Some losses can't be seen: entries that Redis itself forgets before anybody reads them; a key without our consumer group that is deleted and rewritten
 * between two polls; and a Redis that comes back with less, if somebody deletes a newer entry before the next poll.
 */
final class PollRules {
    private PollRules() {}

    /** Concludes from a short poll, which is enough if its first entry is the anchor. */
    static PollResult ofShortPoll(ReadPosition at, @Nullable SourceKey key) {
        Anchor anchor = at.anchor();
        return key != null && startsWith(key.page().entries(), anchor)
                ? ofKey(at, key, false, false)
                : PollResult.only(PollResult.Kind.ASK_MORE, at);
    }

    /** True if {@link #ofKey} has to know if the history has the older entry. */
    static boolean asksForOlder(ReadPosition at, @Nullable SourceKey key) {
        return key != null && key.older() != null && !startsWith(key.page().entries(), at.anchor());
    }

    private static boolean startsWith(List<SourceEntry> entries, @Nullable Anchor anchor) {
        return anchor != null && !entries.isEmpty() && entries.get(0).id().equals(anchor.id());
    }

    /**
     * Concludes from the whole state of a key.
     *
     * @param key null if there is no stream with this key
     * @param olderIsOurs true if the history has the older entry
     * @param isOther true if the key lacks the consumer group that we made, and so is another one of that name
     */
    static PollResult ofKey(ReadPosition at, @Nullable SourceKey key, boolean olderIsOurs, boolean isOther) {
        if (key == null) {
            return PollResult.only(PollResult.Kind.AWAY, at.whileAbsent());
        }
        List<SourceEntry> entries = key.page().entries();
        Anchor anchor = at.anchor();
        if (anchor == null) {
            return trimmed(at, key, isOther || at.wasAbsent());
        }
        if (startsWith(entries, anchor)) {
            return anchor.is(entries.get(0))
                    ? goOn(at.found(), key, entries.subList(1, entries.size()), false)
                    : PollResult.only(PollResult.Kind.START_ANEW, ReadPosition.ANEW);
        }
        if (key.older() != null) {
            Position deleted = key.deleted();
            boolean deletedOnly = deleted != null && !deleted.isBefore(anchor.id());
            return !olderIsOurs
                    ? PollResult.only(PollResult.Kind.START_ANEW, ReadPosition.ANEW)
                    : deletedOnly ? goOn(at, key, entries, true) : afterRollback(at, key);
        }
        if (key.last().isBefore(anchor.id())) {
            return PollResult.only(PollResult.Kind.TAKE, at.whileAbsent());
        }
        return key.last().equals(anchor.id())
                ? goOn(at, key, List.of(), true)
                : trimmed(at, key, isOther || at.wasAbsent());
    }

    /**
     * Takes the entries after the anchor. At the key's end, the counter shows how many entries were deleted before they were read.
     *
     * @param anchorGone true if the anchor isn't there any more
     */
    private static PollResult goOn(ReadPosition at, SourceKey key, List<SourceEntry> fresh, boolean anchorGone) {
        long next = at.next();
        boolean known = EntryCount.isKnown(next);
        if (!key.counts()) {
            return take(known ? at.with(EntryCount.unknown(next), at.lost()) : at, fresh, 0);
        }
        long unseen = known ? EntryCount.since(next, key.added()) + 1 - fresh.size() : -1;
        if (unseen >= 0) {
            return take(at, fresh, key.page().full() ? 0 : unseen);
        }
        // The counter began anew, or wasn't known.
        long resumed = key.page().full() ? (known ? EntryCount.unknown(next) : next) : counted(next, key, fresh);
        return take(at.with(resumed, at.lost() || (known && anchorGone)), fresh, 0);
    }

    /** The ordinal of the first new entry, if all new ones are here. Then Redis's counter is known for it. */
    private static long counted(long after, SourceKey key, List<SourceEntry> fresh) {
        return EntryCount.known(after, key.added() - fresh.size() + 1);
    }

    /** Handles a Redis that has lost entries which it had. Other entries may then be gone unread too. */
    private static PollResult afterRollback(ReadPosition at, SourceKey key) {
        List<SourceEntry> fresh = key.page().entries();
        boolean countable = key.counts() && !key.page().full();
        long next = countable ? counted(at.ordinal(), key, fresh) : EntryCount.unknown(at.ordinal());
        return take(at.with(next, true), fresh, 0);
    }

    /** Everything up to the anchor is gone. All entries that are there are new. */
    private static PollResult trimmed(ReadPosition at, SourceKey key, boolean isOther) {
        List<SourceEntry> entries = key.page().entries();
        long before = key.added() - key.length();
        long next;
        boolean lost = at.begun();
        if (!key.counts()) {
            boolean begins = at.anchor() == null;
            next = begins && !EntryCount.isKnown(at.next()) ? at.next() : EntryCount.unknown(at.ordinal());
            lost &= !begins;
        } else if (!at.begun()) {
            long first = EntryCount.plus(0, before + 1);
            next = first > at.ordinal() ? first : EntryCount.known(at.ordinal(), before + 1);
        } else {
            long missing = EntryCount.isKnown(at.ordinal()) ? EntryCount.since(at.ordinal(), before) : -1;
            boolean counted = missing >= 0 && !isOther;
            if (counted
                    && missing > 0
                    && !entries.isEmpty()
                    && key.hasDeletedAbove(entries.get(0).id())) {
                // Not all of them were before the first entry.
                return take(
                        at.with(EntryCount.plus(at.ordinal(), 1), false),
                        entries,
                        key.page().full() ? 0 : missing);
            }
            next = counted ? EntryCount.plus(at.ordinal(), missing + 1) : EntryCount.known(at.ordinal(), before + 1);
            lost = counted ? missing > 0 : at.anchor() != null || before > 0;
        }
        ReadPosition from = at.with(next, lost);
        // Nothing was read yet, so whatever has gone before that isn't a loss.
        boolean first = at.anchor() == null && !lost;
        return take(
                first
                        ? new ReadPosition(
                                null, next - 1, next, /* lost= */ false, /* begun= */ true, /* wasAbsent= */ false)
                        : from,
                entries,
                0);
    }

    private static PollResult take(ReadPosition from, List<SourceEntry> entries, long gone) {
        return new PollResult(PollResult.Kind.TAKE, from, entries, gone);
    }
}
