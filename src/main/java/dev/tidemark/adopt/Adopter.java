package dev.tidemark.adopt;

import dev.tidemark.adopt.AdoptionStatus.State;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.livelog.SourceGroups;
import dev.tidemark.livelog.SourceLink;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.AdoptedWriter;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the keys of one source, and trims them if that is configured. Redis reports which keys have changed, and each of these is polled up to its end. Several
 * polls run at a time, at most one for each key. Belongs to one event loop; the public methods may be called on any thread.
 */
public final class Adopter implements SourceLink.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(Adopter.class);
    private static final int POLLS_MAX = 32;
    private static final long RETRY_MS = 1_000;
    private static final long RECONNECT_MS_MIN = 100;
    private static final long RECONNECT_MS_MAX = 5_000;
    /** Shortest and longest time between two polls of a key if Redis doesn't report changes. */
    private static final long ACTIVE_MS = 50;

    private static final long QUIET_MS = 5_000;
    private static final long TICK_MS = 10_000;
    /** Longest time between a short poll and the next full one. */
    private static final long FULL_NS = 60_000_000_000L;

    private final SourceLink.Connector connector;
    private final KeyReader reader;
    private final Clock clock;
    private final EventLoop loop;
    private final PollQueue queue;
    private final KeyTrimmer trimmer;

    /** By key. Changed only on the loop. */
    private final Map<String, AdoptedStream> byKey = new ConcurrentHashMap<>();

    private final Map<StreamId, AdoptedStream> byId = new ConcurrentHashMap<>();
    /** Sentences about this source that an operator should know. */
    private volatile List<String> warnings = List.of();

    /** Makes streams of keys that match a rule; null if there is no rule. Set before the start. */
    private @Nullable KeyFinder finder;
    /** True once there was an adopted stream or a rule, so that a connection is needed. */
    private boolean wanted;

    private @Nullable SourceLink link;
    private String unreachableReason = "Redis isn't connected yet";
    private long reconnectMs = RECONNECT_MS_MIN;
    private int underWay;
    private boolean pumping;
    private boolean stopped;

    /**
     * @param safe nothing above this mark is trimmed
     * @param loop the loop on which {@link #start} is called
     * @param eventBytesMax greatest payload that the archive takes
     */
    public Adopter(
            SourceLink.Connector connector,
            AdoptedWriter adoptedWriter,
            History history,
            SafeMark safe,
            Clock clock,
            EventLoop loop,
            int eventBytesMax) {
        this.connector = connector;
        this.reader = new KeyReader(adoptedWriter, history, clock, loop, eventBytesMax);
        this.clock = clock;
        this.loop = loop;
        this.queue = new PollQueue(clock, loop, this::pump);
        this.trimmer = new KeyTrimmer(safe, clock);
    }

    // ---- any thread ----

    /** Lets rules find keys over the connection of this adopter. Called before {@link #start}. */
    void findKeys(KeyFinder search) {
        finder = search;
    }

    /** Starts the adopter. It connects once there is a rule or an adopted stream, and keeps retrying from then on. */
    public void start() {
        loop.schedule(TICK_MS, this::tick);
        if (finder != null) {
            wanted = true;
            connect();
        }
    }

    /** Ends all reading. Entries that were read stay; the rest is read after the next start. */
    public Future<Void> stop() {
        Promise<Void> ended = Promise.promise();
        loop.post(() -> {
            stopped = true;
            queue.cancelTimer();
            SourceLink open = link;
            link = null;
            if (finder != null) {
                finder.disconnected();
            }
            if (open != null) {
                open.close();
            }
            Future.join(byKey.values().stream()
                            .map(AdoptedStream::finishStateWrites)
                            .toList())
                    .onComplete(noted -> ended.complete());
        });
        return ended.future();
    }

    /** Begins or resumes reading a key. A further call changes the rules for trimming. */
    public void adopt(LiveStream stream, Adoption adoption) {
        loop.post(() -> {
            AdoptedStream known = byId.get(stream.id());
            if (known != null) {
                known.adoption = adoption;
                trim(known);
                return;
            }
            AdoptedStream added = new AdoptedStream(
                    stream, adoption, finder == null ? Origin.NAMED : finder.origin(stream, adoption.key()));
            AdoptedStream before = byKey.put(adoption.key(), added);
            if (before != null) {
                drop(before);
            }
            byId.put(stream.id(), added);
            added.foldedNs = clock.monotonicNs();
            if (link == null) {
                added.metrics.is(State.AWAY, unreachableReason);
            }
            queue.add(added);
            pump();
            if (!wanted) {
                wanted = true;
                connect();
            }
        });
    }

    /**
     * Ends the adoption of a deleted stream, and removes our consumer group. The key stays as it is.
     *
     * @return fails, naming the group that is left, if Redis is unreachable or refuses
     */
    public Future<Void> leave(LiveStream stream) {
        Promise<Void> left = Promise.promise();
        loop.post(() -> {
            AdoptedStream known = byId.get(stream.id());
            if (known == null) {
                left.complete();
                return;
            }
            byKey.remove(known.key, known);
            drop(known);
            if (!known.grouped) {
                left.complete();
                return;
            }
            SourceLink open = link;
            Future<Void> removed =
                    open == null ? Future.failedFuture(unreachableReason) : open.removeGroup(known.key, known.group());
            removed.recover(error -> Future.failedFuture(new IllegalStateException(
                            "the consumer group " + known.group() + " is left in " + known.key + ": "
                                    + error.getMessage(),
                            error)))
                    .onComplete(left);
        });
        return left.future();
    }

    private void drop(AdoptedStream stream) {
        stream.removed = true;
        stream.endStateWrites();
        stream.completeWaiters(false);
        byId.remove(stream.stream.id(), stream);
        queue.remove(stream);
        trimmer.forget(stream);
    }

    /** Records that the archive has everything up to {@code watermark}. Called after each fold. */
    public void archived(LiveStream stream, Position watermark) {
        loop.post(() -> {
            AdoptedStream known = byId.get(stream.id());
            if (known == null) {
                return;
            }
            boolean paused = known.backlog.isFull();
            known.foldedNs = clock.monotonicNs();
            known.archived(watermark);
            if (paused && !known.backlog.isFull()) {
                queue.add(known);
                pump();
            }
            trim(known);
        });
    }

    /** Polls the key of a stream. True once all entries that the key has now are read; false if this source has no such stream. */
    public Future<Boolean> poll(LiveStream stream) {
        Promise<Boolean> ended = Promise.promise();
        loop.post(() -> {
            AdoptedStream known = byId.get(stream.id());
            if (known == null) {
                ended.complete(false);
                return;
            }
            known.awaiting.add(ended);
            changed(known);
            pump();
        });
        return ended.future();
    }

    /** Allows the trim of an entry that is too large for the archive. False if there is none with this id. */
    public Future<Boolean> release(LiveStream stream, Position id) {
        Promise<Boolean> released = Promise.promise();
        loop.post(() -> {
            AdoptedStream known = byId.get(stream.id());
            released.complete(known != null && known.tooLarge.remove(id));
            if (known != null) {
                known.showTooLarge();
                trim(known);
            }
        });
        return released.future();
    }

    /** Asks Redis what the consumer groups of an adopted key have left to do. Fails if Redis is unreachable, or the key is missing. */
    public Future<SourceGroups> groups(LiveStream stream) {
        Promise<SourceGroups> found = Promise.promise();
        loop.post(() -> {
            AdoptedStream known = byId.get(stream.id());
            SourceLink open = link;
            (known == null || open == null
                            ? Future.<SourceGroups>failedFuture(unreachableReason)
                            : open.groups(known.key).map(all -> all.without(known.group())))
                    .onComplete(found);
        });
        return found.future();
    }

    /** The state of an adopted stream; {@link AdoptionStatus#NONE} if this source has no such stream. */
    public AdoptionStatus status(LiveStream stream) {
        AdoptedStream known = byId.get(stream.id());
        return known == null ? AdoptionStatus.NONE : known.metrics.shown();
    }

    /** True if a stream has adopted this key. */
    public boolean has(String key) {
        return byKey.containsKey(key);
    }

    /** True if nothing is adopted from this source. */
    public boolean isUnused() {
        return byKey.isEmpty();
    }

    /** Warnings for an operator: the source is unreachable, doesn't report changes, or has settings that lose entries. */
    public List<String> warnings() {
        return warnings;
    }

    /** Number of polls since the start that read only entries. */
    public long shortPolls() {
        return reader.shortPolls.sum();
    }

    /** Number of polls since the start that asked for everything about a key. */
    public long fullPolls() {
        return reader.fullPolls.sum();
    }

    /** Number of entries since the start that were removed before they were read. A loss of unknown size counts as one. */
    public long lostEvents() {
        return reader.lostEvents.sum();
    }

    /** Number of keys since the start that a rule found, and that were removed before they were read. */
    public long goneKeys() {
        return reader.goneKeys.sum() + (finder == null ? 0 : finder.gone());
    }

    // ---- the connection ----

    private void connect() {
        if (stopped) {
            return;
        }
        connector
                .connect(this, finder == null ? List.of() : finder.prefixes())
                .onFailure(error -> onUnreachable(String.valueOf(error.getMessage())))
                .onSuccess(this::connected);
    }

    private void connected(SourceLink open) {
        if (stopped) {
            open.close();
            return;
        }
        link = open;
        reconnectMs = RECONNECT_MS_MIN;
        List<String> reported = new ArrayList<>(open.warnings());
        if (!open.untracked().isEmpty()) {
            reported.add("keys are polled by time, which costs more and is slower: " + open.untracked());
            LOG.warn("{}", reported.get(reported.size() - 1));
        }
        warnings = List.copyOf(reported);
        allChanged();
        if (finder != null) {
            finder.connected(open);
        }
    }

    private void onUnreachable(String why) {
        if (!why.equals(unreachableReason)) {
            LOG.warn("nothing is taken in: {}", why);
        }
        unreachableReason = why;
        warnings = List.of("nothing is taken in: " + why);
        for (AdoptedStream stream : byKey.values()) {
            stream.metrics.unreachable(State.AWAY, why);
        }
        loop.schedule(reconnectMs, this::connect);
        reconnectMs = Math.min(RECONNECT_MS_MAX, 2 * reconnectMs);
    }

    @Override
    public void closed(String why) {
        if (!stopped && link != null) {
            link = null;
            if (finder != null) {
                finder.disconnected();
            }
            onUnreachable(why);
        }
    }

    @Override
    public void changed(String key) {
        AdoptedStream stream = byKey.get(key);
        if (stream == null) {
            if (finder != null) {
                finder.changed(key);
            }
        } else {
            changed(stream);
            pump();
        }
    }

    @Override
    public void allChanged() {
        for (AdoptedStream stream : byKey.values()) {
            stream.needsFullPoll = true;
            changed(stream);
        }
        pump();
    }

    private void changed(AdoptedStream stream) {
        if (stream.polling) {
            stream.changed = true;
        } else {
            queue.addSoon(stream);
        }
    }

    // ---- polls ----

    /** Starts as many polls as the limit allows. */
    private void pump() {
        if (pumping) {
            return;
        }
        pumping = true;
        try {
            SourceLink open = link;
            while (open != null && open == link && underWay < POLLS_MAX) {
                AdoptedStream next = queue.next();
                if (next == null) {
                    break;
                }
                if (!next.stopped && !next.backlog.isFull()) {
                    poll(next, open);
                }
            }
        } finally {
            pumping = false;
        }
        if (link == null) {
            queue.cancelTimer();
        } else {
            queue.waitForNext();
        }
    }

    private void poll(AdoptedStream stream, SourceLink open) {
        underWay++;
        stream.polling = true;
        stream.changed = false;
        StreamId id = stream.stream.id();
        long before = stream.progress.ordinal();
        reader.poll(stream, open).onComplete(ended -> {
            underWay--;
            stream.polling = false;
            if (!stream.removed) {
                if (byId.remove(id, stream)) {
                    byId.put(stream.stream.id(), stream);
                }
                ended(stream, open, ended, stream.progress.ordinal() != before);
            }
            pump();
        });
    }

    private void ended(AdoptedStream stream, SourceLink open, AsyncResult<Boolean> ended, boolean active) {
        if (ended.failed()) {
            if (stream.changed) {
                queue.add(stream);
            } else if (open == link) {
                String why = String.valueOf(ended.cause().getMessage());
                LOG.debug("{} can't be read now", stream.key, ended.cause());
                stream.metrics.unreachable(State.PAUSED, why);
                queue.addIn(stream, RETRY_MS);
            }
            return;
        }
        boolean more = ended.result();
        AdoptionMetrics metrics = stream.metrics;
        if (stream.backlog.isFull()) {
            metrics.is(State.PAUSED, AdoptionStatus.ARCHIVE_IS_BEHIND);
        } else if (more) {
            metrics.is(State.CATCHING_UP, "");
        } else if (!stream.stopped && !stream.isKeyAbsent) {
            metrics.is(open.untracked().isEmpty() ? State.LIVE : State.TIMED, open.untracked());
        }
        if (more) {
            queue.add(stream);
            return;
        }
        if (stream.changed) {
            queue.addSoon(stream);
            return;
        }
        stream.completeWaiters(true);
        if (!open.untracked().isEmpty()) {
            stream.quietMs = active ? ACTIVE_MS : Math.min(QUIET_MS, Math.max(ACTIVE_MS, 2 * stream.quietMs));
            queue.addIn(stream, stream.quietMs);
        }
    }

    // ---- trims ----

    private void trim(AdoptedStream stream) {
        SourceLink open = link;
        if (open != null) {
            trimmer.trim(stream, open);
        }
    }

    /** Trims again the keys in which time or a consumer group may have made room. Schedules a full poll of keys that have had only short polls for a while. */
    private void tick() {
        if (!stopped) {
            trimmer.left().forEach(this::trim);
            long nowNs = clock.monotonicNs();
            List<AdoptedStream> due = byKey.values().stream()
                    .filter(stream -> stream.shortPolls > 0 && nowNs - stream.fullPollNs >= FULL_NS && !stream.polling)
                    .toList();
            for (int i = 0; i < due.size(); i++) {
                due.get(i).needsFullPoll = true;
                // Thousands at once would hold up others.
                queue.addIn(due.get(i), i * TICK_MS / due.size());
            }
            pump();
            loop.schedule(TICK_MS, this::tick);
        }
    }
}
