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

    private final AdoptedWriter takeIn;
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

    KeyReader(AdoptedWriter takeIn, History history, Clock clock, EventLoop loop, int eventBytesMax) {
        this.takeIn = takeIn;
        this.history = history;
        this.clock = clock;
        this.loop = loop;
        this.eventBytesMax = eventBytesMax;
    }

    /** Polls the key. True if there is more to read. */
    Future<Boolean> poll(AdoptedStream stream, SourceLink link) {
        ReadPosition at = stream.readPosition;
        if (at == null) {
            return takeIn.open(stream.stream).compose(end -> {
                KeyStateWriter notes = new KeyStateWriter(takeIn, loop, stream.stream, end.reached(), end.note());
                return pollAll(stream, link, stream.opened(end, notes));
            });
        }
        Anchor anchor = at.anchor();
        if (stream.needsFullPoll || anchor == null || stream.shortPolls >= SHORT_POLLS_MAX) {
            return pollAll(stream, link, at);
        }
        shortPolls.increment();
        stream.shortPolls++;
        return link.readBrief(stream.key, anchor.id(), stream.pageEntries())
                .compose(answer -> {
                    PollResult verdict = PollRules.ofShortPoll(at, answer);
                    return answer == null || verdict.kind() != PollResult.Kind.TAKE
                            ? pollAll(stream, link, at)
                            : take(stream, verdict, answer);
                })
                .recover(error -> isOfOtherType(error) ? pollAll(stream, link, at) : Future.failedFuture(error));
    }

    private static boolean isOfOtherType(Throwable error) {
        return error instanceof LiveLogException answer && answer.kind() == LiveLogException.Kind.WRONG_KEY;
    }

    private Future<Boolean> pollAll(AdoptedStream stream, SourceLink link, ReadPosition at) {
        Anchor anchor = at.anchor();
        Position from = anchor == null ? null : anchor.id();
        fullPolls.increment();
        Future<Boolean> polled = link.readFull(stream.key, from, stream.pageEntries())
                .compose(answer -> {
                    SourceEntry older = answer != null && PollRules.asksForOlder(at, answer) ? answer.older() : null;
                    Future<Boolean> isOurs = older == null
                            ? Future.succeededFuture(false)
                            : history.has(stream.stream, older.id(), older.payload());
                    return isOurs.compose(ours -> {
                        boolean isOther = stream.grouped && answer != null && !answer.hasGroup(stream.group());
                        ReadPosition known = stream.unseen && stream.inherited
                                ? Origin.unnoted(answer, stream.stream.createdMs())
                                : at;
                        return findTooLarge(stream, link, answer, anchor)
                                .compose(found ->
                                        conclude(stream, answer, PollRules.ofKey(known, answer, ours, isOther)));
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
            AdoptedStream stream, SourceLink link, @Nullable SourceKey answer, @Nullable Anchor anchor) {
        if (stream.knowsTooLarge || answer == null) {
            return Future.succeededFuture();
        }
        Position from = answer.groups().stream()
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

    private Future<Boolean> conclude(AdoptedStream stream, @Nullable SourceKey answer, PollResult verdict) {
        if (answer == null) {
            return onKeyAbsent(stream, verdict.place(), State.AWAY, AdoptionStatus.NO_KEY + stream.key + " in Redis");
        }
        if (verdict.kind() == PollResult.Kind.START_ANEW) {
            return startAnew(stream);
        }
        boolean atStart = stream.unseen;
        LiveStream before = stream.stream;
        return take(stream, verdict, answer).map(more -> {
            if (stream.stream.id().equals(before.id())) {
                recordFullPoll(stream, answer, atStart, verdict);
            }
            return more;
        });
    }

    /** True if new entries reuse the ids of lost entries. Such entries can't continue this history. */
    private boolean reusesLostIds(AdoptedStream stream, PollResult verdict, SourceKey answer) {
        boolean wentBack = !verdict.entries().isEmpty() && answer.last().isBefore(stream.progress.owed());
        return wentBack || !announced(stream, verdict).stream().allMatch(this::isTooLarge);
    }

    /** The entries that lie within a loss which was reported to readers, such as an entry that was too large before a restart. */
    private static List<SourceEntry> announced(AdoptedStream stream, PollResult verdict) {
        return verdict.entries().stream()
                .takeWhile(entry -> !entry.id().isAfter(stream.progress.reached()))
                .toList();
    }

    private Future<Boolean> startAnew(AdoptedStream stream) {
        return writeBatch(stream, PolledBatch.ofEnd(stream.withoutKey(), Objects.requireNonNull(stream.readPosition)))
                .compose(ended -> Objects.requireNonNull(stream.stateWriter).flush())
                .compose(noted -> takeIn.startAnew(stream.stream))
                .map(next -> {
                    LOG.info("{} was written anew in Redis: its ids begin again, and so does the stream", stream.key);
                    stream.startedAnew(next, new KeyStateWriter(takeIn, loop, next, Position.ZERO, null));
                    return true;
                });
    }

    /** Handles a key that is missing or isn't a stream: records any loss, and waits for the key's next change. */
    private Future<Boolean> onKeyAbsent(AdoptedStream stream, ReadPosition place, State state, String why) {
        // The lowest id stands for the entries of a key that a rule saw, and nobody read.
        boolean wentUnread = stream.unseen && stream.origin.sawKey(stream.inherited);
        Progress progress = wentUnread ? stream.progress.owing(Position.ZERO.next()) : stream.withoutKey();
        return writeBatch(stream, PolledBatch.ofEnd(progress, place)).map(told -> {
            goneKeys.add(wentUnread ? 1 : 0);
            stream.isKeyAbsent = true;
            stream.metrics.behind = 0;
            stream.metrics.is(state, why);
            takeIn.foldSoon(stream.stream);
            return false;
        });
    }

    private void recordFullPoll(AdoptedStream stream, SourceKey answer, boolean atStart, PollResult verdict) {
        AdoptionMetrics figures = stream.metrics;
        stream.needsFullPoll = false;
        stream.shortPolls = 0;
        stream.fullPollNs = clock.monotonicNs();
        stream.grouped = answer.hasGroup(stream.group());
        figures.length = answer.length();
        if (atStart && answer.counts()) {
            figures.trimmedBefore = verdict.place().ordinal();
        }
        long next = Objects.requireNonNull(stream.readPosition).next();
        if (!answer.page().full()) {
            figures.atEnd(next - answer.length(), clock.monotonicNs());
        } else if (answer.counts() && EntryCount.isKnown(next)) {
            figures.behind = Math.max(1, EntryCount.since(next, answer.added()) + 1);
        } else {
            figures.behind =
                    Math.max(1, answer.length() - answer.page().entries().size());
        }
    }

    // ---- writing to the stream ----

    private Future<Boolean> take(AdoptedStream stream, PollResult verdict, SourceKey answer) {
        if (reusesLostIds(stream, verdict, answer)) {
            return startAnew(stream);
        }
        SourceKey.Page page = answer.page();
        stream.isKeyAbsent = false;
        stream.read(page.entries());
        verdict.entries().stream().filter(this::isTooLarge).forEach(entry -> refuse(stream, entry));
        List<SourceEntry> announced = announced(stream, verdict);
        if (!announced.isEmpty()) {
            stream.readPosition =
                    ReadPosition.after(Anchor.of(announced.get(announced.size() - 1)), stream.progress.ordinal());
            return Future.succeededFuture(true);
        }
        if (stream.progress.ordinal() == 0) {
            Objects.requireNonNull(stream.stateWriter).begins(verdict.place().ordinal());
        }
        return writeBatch(stream, PolledBatch.of(stream.progress, verdict, answer, this::isTooLarge))
                .map(taken -> {
                    // An estimate until the next full poll reads the length.
                    stream.metrics.length += verdict.entries().size();
                    stream.metrics.behind = page.full()
                            ? Math.max(
                                    1, stream.metrics.behind - verdict.entries().size())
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
            takeIn.foldSoon(stream.stream);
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
    private Future<Void> writeBatch(AdoptedStream stream, PolledBatch handover) {
        List<AdoptedWriter.Entry> entries = handover.entries;
        Future<Long> taken = entries.isEmpty() && handover.losses.isEmpty()
                ? Future.succeededFuture(0L)
                : takeIn.write(stream.stream, entries, handover.losses);
        return taken.map(unfolded -> {
            long lost = handover.losses.stream()
                    .mapToLong(loss -> loss.ordinals().lostEvents())
                    .sum();
            lostEvents.add(lost);
            stream.metrics.lost(lost);
            stream.unseen = false;
            stream.inDoubt = false;
            stream.readPosition = handover.place;
            stream.progress = handover.progress;
            if (!entries.isEmpty()) {
                stream.backlog.taken(
                        entries.get(entries.size() - 1).id(),
                        entries.stream()
                                .mapToLong(entry -> entry.payload().length)
                                .sum(),
                        unfolded);
            }
            Objects.requireNonNull(stream.stateWriter).taken(handover);
            return null;
        });
    }
}
