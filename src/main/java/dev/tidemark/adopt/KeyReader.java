package dev.tidemark.adopt;

import dev.tidemark.adopt.AdoptionStatus.State;
import dev.tidemark.event.id.EntryCount;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.SourceEntry;
import dev.tidemark.livelog.SourceKey;
import dev.tidemark.livelog.SourceLink;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.AdoptedWriter;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls a key once: queries Redis, applies {@link PollRules}, and writes the new entries to the stream. A short poll asks for Redis's counter and for the range
 * that begins with the anchor. If that is inconclusive, a full poll follows. Polls of one stream never overlap.
 */
final class KeyReader {
    private static final Logger LOG = LoggerFactory.getLogger(KeyReader.class);

    private final AdoptedWriter adoptedWriter;
    /** Number of short polls of a busy key before a full one, which also reads the consumer groups. */
    private static final int SHORT_POLLS_MAX = 15;

    private final History history;
    private final Clock clock;
    private final EventLoop loop;
    private final int eventBytesMax;
    /** Counted on the loop, read on any thread. */
    final LongAdder shortPolls = new LongAdder();

    final LongAdder fullPolls = new LongAdder();
    final LongAdder lostEvents = new LongAdder();

    /** Keys that a rule found, and that were gone at the first poll. */
    final LongAdder goneKeys = new LongAdder();

    KeyReader(AdoptedWriter adoptedWriter, History history, Clock clock, EventLoop loop, int eventBytesMax) {
        this.adoptedWriter = adoptedWriter;
        this.history = history;
        this.clock = clock;
        this.loop = loop;
        this.eventBytesMax = eventBytesMax;
    }

    /** Polls the key. True if there is more to read. */
    Future<Boolean> poll(AdoptedStream stream, SourceLink link) {
        ReadPosition at = stream.readPosition;
        if (at == null) {
            return adoptedWriter.open(stream.stream).compose(end -> {
                KeyStateWriter stateWriter =
                        new KeyStateWriter(adoptedWriter, loop, stream.stream, end.reached(), end.keyState());
                return pollAll(stream, link, stream.opened(end, stateWriter));
            });
        }
        Anchor anchor = at.anchor();
        if (stream.needsFullPoll || anchor == null || stream.shortPolls >= SHORT_POLLS_MAX) {
            return pollAll(stream, link, at);
        }
        shortPolls.increment();
        stream.shortPolls++;
        return link.readBrief(stream.key, anchor.id(), stream.pageEntries())
                .compose(response -> {
                    PollResult result = PollRules.ofShortPoll(at, response);
                    return response == null || result.kind() != PollResult.Kind.TAKE
                            ? pollAll(stream, link, at)
                            : take(stream, result, response);
                })
                .recover(error -> isOfOtherType(error) ? pollAll(stream, link, at) : Future.failedFuture(error));
    }

    private static boolean isOfOtherType(Throwable error) {
        return error instanceof LiveLogException response && response.kind() == LiveLogException.Kind.WRONG_KEY;
    }

    private Future<Boolean> pollAll(AdoptedStream stream, SourceLink link, ReadPosition at) {
        Anchor anchor = at.anchor();
        Position from = anchor == null ? null : anchor.id();
        fullPolls.increment();
        Future<Boolean> polled = link.readFull(stream.key, from, stream.pageEntries())
                .compose(response -> {
                    SourceEntry older =
                            response != null && PollRules.asksForOlder(at, response) ? response.older() : null;
                    Future<Boolean> isOurs = older == null
                            ? Future.succeededFuture(false)
                            : history.has(stream.stream, older.id(), older.payload());
                    return isOurs.compose(ours -> {
                        boolean isOther = stream.grouped && response != null && !response.hasGroup(stream.group());
                        ReadPosition known = stream.unseen && stream.inherited
                                ? Origin.unnoted(response, stream.stream.createdMs())
                                : at;
                        return findTooLarge(stream, link, response, anchor)
                                .compose(found ->
                                        conclude(stream, response, PollRules.ofKey(known, response, ours, isOther)));
                    });
                });
        return polled.recover(error -> isOfOtherType(error)
                ? onKeyAbsent(stream, at.whileAbsent(), State.PAUSED, "key " + stream.key + " in Redis isn't a stream")
                : Future.failedFuture(error));
    }

    /**
     * Searches once for entries that earlier processes found too large. Our consumer group stays at the first of them until they are released, so they lie
     * between the group's position and the anchor.
     */
    private Future<Void> findTooLarge(
            AdoptedStream stream, SourceLink link, @Nullable SourceKey response, @Nullable Anchor anchor) {
        if (stream.knowsTooLarge || response == null) {
            return Future.succeededFuture();
        }
        Position from = response.groups().stream()
                .filter(group -> anchor != null && group.name().equals(stream.group()))
                .map(SourceKey.Group::delivered)
                .findFirst()
                .orElse(Position.MAX);
        Future<Void> found = anchor == null || from.compareTo(anchor.id()) >= 0
                ? Future.succeededFuture()
                : findTooLarge(stream, link, from, anchor.id());
        return found.onSuccess(done -> stream.knowsTooLarge = true);
    }

    private Future<Void> findTooLarge(AdoptedStream stream, SourceLink link, Position from, Position through) {
        return link.entries(stream.key, from, stream.pageEntries()).compose(page -> {
            Position last = through;
            for (SourceEntry entry : page.entries()) {
                last = entry.id();
                if (isTooLarge(entry) && !last.isAfter(through)) {
                    refuse(stream, entry);
                }
            }
            return page.full() && last.isBefore(through)
                    ? findTooLarge(stream, link, last.next(), through)
                    : Future.succeededFuture();
        });
    }

    private Future<Boolean> conclude(AdoptedStream stream, @Nullable SourceKey response, PollResult result) {
        if (response == null) {
            return onKeyAbsent(
                    stream, result.readPosition(), State.AWAY, AdoptionStatus.NO_KEY + stream.key + " in Redis");
        }
        if (result.kind() == PollResult.Kind.START_ANEW) {
            return startAnew(stream);
        }
        boolean atStart = stream.unseen;
        LiveStream before = stream.stream;
        return take(stream, result, response).map(more -> {
            if (stream.stream.id().equals(before.id())) {
                recordFullPoll(stream, response, atStart, result);
            }
            return more;
        });
    }

    /** True if new entries reuse the ids of lost entries. Such entries can't continue this history. */
    private boolean reusesLostIds(AdoptedStream stream, PollResult result, SourceKey response) {
        boolean wentBack = !result.entries().isEmpty() && response.last().isBefore(stream.progress.owed());
        return wentBack || !announced(stream, result, response).stream().allMatch(this::isTooLarge);
    }

    /** The entries that lie within a loss which was reported to readers, such as an entry that was too large before a restart. */
    private List<SourceEntry> announced(AdoptedStream stream, PollResult result, SourceKey response) {
        return result.entries().stream()
                .takeWhile(entry -> !entry.id().isAfter(stream.progress.reached()))
                .filter(entry -> !endsArchivedLoss(stream, result, response, entry))
                .toList();
    }

    /**
     * True if a loss only ends at this entry, which isn't lost itself. A loss ends at an entry if no id is free before that entry; see {@link
     * PolledBatch}. A kill can leave the loss in the archive without the entry, which must then be taken again.
     */
    private boolean endsArchivedLoss(AdoptedStream stream, PollResult result, SourceKey response, SourceEntry entry) {
        Anchor anchor = result.readPosition().anchor();
        // The key still has the anchor, or an older entry of this history.
        boolean isSameKey = response.page().entries().size() > result.entries().size() || response.older() != null;
        // Redis's counter has an ordinal left for the entry. That isn't so if the loss has counted the entry itself.
        boolean isUncounted =
                response.counts() && result.readPosition().next() == EntryCount.plus(stream.progress.ordinal(), 1);
        return anchor != null
                && isSameKey
                && isUncounted
                && entry.id().equals(anchor.id().next())
                && entry.id().equals(stream.progress.reached())
                && !isTooLarge(entry);
    }

    private Future<Boolean> startAnew(AdoptedStream stream) {
        return writeBatch(stream, PolledBatch.ofEnd(stream.withoutKey(), Objects.requireNonNull(stream.readPosition)))
                .compose(ended -> Objects.requireNonNull(stream.stateWriter).flush())
                .compose(noted -> adoptedWriter.startAnew(stream.stream))
                .map(next -> {
                    LOG.info("{} was written anew in Redis: its ids begin again, and so does the stream", stream.key);
                    stream.startedAnew(next, new KeyStateWriter(adoptedWriter, loop, next, Position.ZERO, null));
                    return true;
                });
    }

    /** Handles a key that is missing or isn't a stream: records any loss, and waits for the key's next change. */
    private Future<Boolean> onKeyAbsent(AdoptedStream stream, ReadPosition readPosition, State state, String why) {
        // The lowest id stands for the entries of a key that a rule saw, and nobody read.
        boolean wentUnread = stream.unseen && stream.origin.sawKey(stream.inherited);
        Progress progress = wentUnread ? stream.progress.owing(Position.ZERO.next()) : stream.withoutKey();
        return writeBatch(stream, PolledBatch.ofEnd(progress, readPosition)).map(reported -> {
            goneKeys.add(wentUnread ? 1 : 0);
            stream.isKeyAbsent = true;
            stream.metrics.behind = 0;
            stream.metrics.is(state, why);
            adoptedWriter.foldSoon(stream.stream);
            return false;
        });
    }

    private void recordFullPoll(AdoptedStream stream, SourceKey response, boolean atStart, PollResult result) {
        AdoptionMetrics metrics = stream.metrics;
        stream.needsFullPoll = false;
        stream.shortPolls = 0;
        stream.fullPollNs = clock.monotonicNs();
        stream.grouped = response.hasGroup(stream.group());
        metrics.length = response.length();
        if (atStart && response.counts()) {
            metrics.trimmedBefore = result.readPosition().ordinal();
        }
        long next = Objects.requireNonNull(stream.readPosition).next();
        if (!response.page().full()) {
            metrics.atEnd(next - response.length(), clock.monotonicNs());
        } else if (response.counts() && EntryCount.isKnown(next)) {
            metrics.behind = Math.max(1, EntryCount.since(next, response.added()) + 1);
        } else {
            metrics.behind =
                    Math.max(1, response.length() - response.page().entries().size());
        }
    }

    // ---- writing to the stream ----

    private Future<Boolean> take(AdoptedStream stream, PollResult result, SourceKey response) {
        if (reusesLostIds(stream, result, response)) {
            return startAnew(stream);
        }
        SourceKey.Page page = response.page();
        stream.isKeyAbsent = false;
        stream.read(page.entries());
        result.entries().stream().filter(this::isTooLarge).forEach(entry -> refuse(stream, entry));
        List<SourceEntry> announced = announced(stream, result, response);
        if (!announced.isEmpty()) {
            stream.readPosition =
                    ReadPosition.after(Anchor.of(announced.get(announced.size() - 1)), stream.progress.ordinal());
            return Future.succeededFuture(true);
        }
        if (stream.progress.ordinal() == 0) {
            Objects.requireNonNull(stream.stateWriter)
                    .begins(result.readPosition().ordinal());
        }
        return writeBatch(stream, PolledBatch.of(stream.progress, result, response, this::isTooLarge))
                .map(taken -> {
                    // An estimate until the next full poll reads the length.
                    stream.metrics.length += result.entries().size();
                    stream.metrics.behind = page.full()
                            ? Math.max(
                                    1, stream.metrics.behind - result.entries().size())
                            : 0;
                    if (!page.unfit().isEmpty()) {
                        stream.stopped = true;
                        stream.metrics.is(
                                State.PAUSED,
                                "entry " + page.unfit() + " of " + stream.key
                                        + " can't be stored: allowed are ids whose two"
                                        + " numbers are below 2^63 - 65537, or among the last 65536 below 2^64; nothing behind"
                                        + " it is read");
                    }
                    foldInTime(stream);
                    return page.full() && !stream.stopped;
                });
    }

    /** Asks for a fold after a quarter of the margin, so that a kill and a restart rarely lose what producers have trimmed. */
    private void foldInTime(AdoptedStream stream) {
        long marginMs = stream.metrics.margin.ms();
        if (marginMs / 4 <= (clock.monotonicNs() - stream.foldedNs) / 1_000_000) {
            adoptedWriter.foldSoon(stream.stream);
        }
    }

    private boolean isTooLarge(SourceEntry entry) {
        return entry.payload().length > eventBytesMax;
    }

    private void refuse(AdoptedStream stream, SourceEntry entry) {
        if (stream.tooLarge.add(entry.id())) {
            stream.showTooLarge();
            LOG.warn(
                    "entry {} of {} has {} bytes as JSON, which is above limits.event_bytes ({}): readers are told that"
                            + " it is missing, and nothing is trimmed from there on until it is released",
                    entry.id(),
                    stream.key,
                    entry.payload().length,
                    eventBytesMax);
        }
    }

    /** Writes a poll's entries and losses to the stream. If that fails, the next poll finds the same again. */
    private Future<Void> writeBatch(AdoptedStream stream, PolledBatch batch) {
        List<AdoptedWriter.Entry> entries = batch.entries;
        Future<Long> taken = entries.isEmpty() && batch.losses.isEmpty()
                ? Future.succeededFuture(0L)
                : adoptedWriter.write(stream.stream, entries, batch.losses);
        return taken.map(unfolded -> {
            long lost = batch.losses.stream()
                    .mapToLong(loss -> loss.ordinals().lostEvents())
                    .sum();
            lostEvents.add(lost);
            stream.metrics.lost(lost);
            stream.unseen = false;
            stream.inDoubt = false;
            stream.readPosition = batch.readPosition;
            stream.progress = batch.progress;
            if (!entries.isEmpty()) {
                stream.backlog.taken(
                        entries.get(entries.size() - 1).id(),
                        entries.stream()
                                .mapToLong(entry -> entry.payload().length)
                                .sum(),
                        unfolded);
            }
            Objects.requireNonNull(stream.stateWriter).taken(batch);
            return null;
        });
    }
}
