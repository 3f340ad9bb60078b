package dev.tidemark.livelog.redis;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.EntryEnd;
import dev.tidemark.livelog.LiveLogCensus;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogException.Kind;
import dev.tidemark.livelog.LiveLogKeys;
import dev.tidemark.livelog.NewEntries;
import dev.tidemark.livelog.Packing;
import dev.tidemark.livelog.PageCollector;
import dev.tidemark.livelog.StripeAppender;
import dev.tidemark.livelog.StripeAppender.Displaced;
import dev.tidemark.livelog.StripeAppender.ExpectedEntry;
import dev.tidemark.livelog.StripeAppender.Quarantined;
import dev.tidemark.livelog.entry.Digits;
import dev.tidemark.livelog.entry.EntryCodec;
import dev.tidemark.runtime.VertxContexts;
import io.vertx.core.Future;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * A keeper's connection to Redis ({@link RedisLink}), on the keeper's event loop.
 *
 * <p>Entries that others put into the live log go to a quarantine, a stream with the same hash tag. Therefore copy and removal are one
 * step, which nothing can separate, and the quarantine goes when the stream is deleted.
 */
final class RedisAppender extends RedisRanges implements StripeAppender {
    /** Number of entries that a stripe's quarantine keeps: the newest ones. */
    private static final int KEPT_MAX = 1_000;
    /** Number of bytes that are kept of an entry. */
    private static final int KEPT_BYTES = 16 << 10;

    private static final byte[] NOMKSTREAM = EntryCodec.ascii("NOMKSTREAM");
    private static final int COPIED_AT_ONCE = 100;
    private static final int ID_BYTES = 41;

    /** A script with more entries would hold up Redis for about a second. */
    private static final int PLAIN_EVENTS_MAX = 100_000;

    /** True once the advice to turn packs on was logged. A process logs it once, however many shards it has. */
    private static final AtomicBoolean ADVISED = new AtomicBoolean();

    private final LiveLogKeys names;
    private final byte[] appendSha1;

    private final Packing packing;
    private final PackQueue packs;
    private final ArgumentText text = new ArgumentText();

    /** @param appendSha1 name of the loaded script {@link Scripts#APPEND} */
    RedisAppender(RedisLink link, byte[] appendSha1, Packing packing) {
        super(link);
        this.appendSha1 = appendSha1;
        this.packing = packing;
        this.names = link.keys();
        packs = new PackQueue(link);
    }

    @Override
    public String delay() {
        return link.delay();
    }

    @Override
    public boolean waitsForReplicas(long silentMsMax) {
        return link.waitsForReplicas(silentMsMax);
    }

    @Override
    public NewEntries entries(StripeId stripe, List<Event> events, long packedBefore) {
        return events.size() >= NewEntries.PACKED_MIN && mayPack(events.size())
                ? NewEntries.packed(stripe.index(), events, packedBefore, NewEntries.PACK_BYTES)
                : new NewEntries(events, List.of(), packedBefore);
    }

    private boolean mayPack(int events) {
        if (packing != Packing.IF_LONG) {
            return packing == Packing.ALWAYS;
        }
        boolean isLong = events > PLAIN_EVENTS_MAX;
        if (!isLong && !ADVISED.get() && ADVISED.compareAndSet(false, true)) {
            LoggerFactory.getLogger(RedisAppender.class)
                    .info(
                            "batches take an entry for each event in this Redis, so that other programs can read them there. If none"
                                    + " does, redis.pack: on makes batches several times as fast, and saves most of Redis's memory");
        }
        return isLong;
    }

    @Override
    public Future<Void> append(StripeId stripe, NewEntries entries) {
        if (!entries.packs().isEmpty()) {
            return packs.append(key(stripe), entries);
        }
        List<Event> events = entries.events();
        long packed = entries.packedBefore();
        Request request;
        if (events.size() == 1) {
            request = Request.cmd(Command.XADD)
                    .arg(ArgumentText.utf8(names.live(stripe, text.begin())))
                    .arg(NOMKSTREAM);
            EntryCodec.addEntry(events.get(0), request);
            if (packed > 0) {
                request.arg(EntryCodec.packedName()).arg(Digits.of(packed));
            }
        } else if (Scripts.argumentCount(events, packed) > Scripts.ARGUMENTS_MAX) {
            return VertxContexts.failed(
                    link.context(),
                    new LiveLogException(
                            Kind.REFUSED, "Redis takes no batch of " + events.size() + " events with so many fields"));
        } else {
            request = Scripts.append(appendSha1, key(stripe), events, packed);
        }
        return link.write(request, wireBytes(events)).map(added -> {
            if (added == null) {
                throw new LiveLogException(Kind.KEY_MISSING, names.live(stripe) + " is gone from Redis");
            }
            return null;
        });
    }

    private static long wireBytes(List<Event> events) {
        if (events.isEmpty()) {
            throw new IllegalArgumentException("an append of nothing");
        }
        long bytes = 0;
        Position last = null;
        for (Event event : events) {
            if (last != null && !event.entry().isAfter(last)) {
                throw new IllegalArgumentException("entry ids don't rise: " + event.entry() + " after " + last);
            }
            last = event.entry();
            bytes += EntryCodec.wireBytes(event);
        }
        return bytes;
    }

    @Override
    public Future<Void> fence(StripeId stripe, Position fence) {
        Request request = Scripts.eval(Scripts.FENCE, names.live(stripe))
                .arg(Digits.ofEntryId(fence))
                .arg(LiveLogKeys.mark(stripe));
        // Entries that are found below the fence count as acknowledged, so the replicas must have them too.
        return link.write(request, ID_BYTES).mapEmpty();
    }

    @Override
    public Future<Position> newestAtFence(StripeId stripe) {
        Request request =
                Scripts.eval(Scripts.NEWEST_AT_FENCE, names.live(stripe)).arg(LiveLogKeys.mark(stripe));
        return link.send(request).map(id -> position(Objects.requireNonNull(id).toBuffer()));
    }

    @Override
    public Future<Void> create(StripeId stripe) {
        Request request = Scripts.eval(Scripts.CREATE, names.live(stripe)).arg(LiveLogKeys.mark(stripe));
        return link.send(request).mapEmpty();
    }

    @Override
    public Future<Displaced> verifyKey(StripeId stripe, ExpectedEntry expected) {
        Request request = Scripts.eval(Scripts.VERIFY_KEY, names.live(stripe))
                .arg(LiveLogKeys.mark(stripe))
                .arg(Digits.ofEntryId(expected.entry()))
                .arg(expected.ordinal());
        return link.send(request)
                .map(moved -> moved == null
                        ? Displaced.NONE
                        : new Displaced(
                                moved.get(0).toString(),
                                moved.get(1).toString(),
                                moved.get(2).toLong()));
    }

    @Override
    public Future<LiveLogCensus> census(StripeId stripe) {
        Request request = Scripts.eval(Scripts.CENSUS, names.live(stripe)).arg(LiveLogKeys.mark(stripe));
        return link.send(request)
                .map(response -> response == null
                        ? new LiveLogCensus(false, 0, 0, 0)
                        : end(response.get(1)).census(response.get(0).toLong(), end(response.get(2))));
    }

    private static EntryEnd end(Response fields) {
        return new EntryEnd(number(fields.get(0)), Math.max(1, number(fields.get(1))), number(fields.get(2)));
    }

    private static long number(Response text) {
        return Math.max(0, Digits.parse(text.toBuffer()));
    }

    @Override
    public Future<Quarantined> quarantine(StripeId stripe, Position after, boolean everything, int count) {
        PageCollector page = walk(stripe, after, Position.MAX, count, false);
        if (everything) {
            page.takeAllAsForeign();
        }
        return run(page).compose(seen -> {
            List<String> ids =
                    page.foreign().stream().map(PageCollector.Entry::idText).toList();
            Position highest =
                    page.foreign().stream().map(PageCollector.Entry::id).reduce(Position.ZERO, Position::max);
            Request move = Scripts.eval(Scripts.QUARANTINE, names.live(stripe), names.quarantine(stripe))
                    .arg(KEPT_MAX)
                    .arg(KEPT_BYTES)
                    .arg(LiveLogKeys.mark(stripe));
            ids.forEach(move::arg);
            Future<@Nullable Response> moved = ids.isEmpty()
                    ? VertxContexts.succeeded(link.context())
                    : link.send(move, (long) ID_BYTES * ids.size());
            return moved.map(
                    number -> new Quarantined(number == null ? 0 : number.toLong(), highest, seen.last(), seen.full()));
        });
    }

    @Override
    public Future<Void> restorePosition(StripeId stripe, Position through, Position fence) {
        String copy = names.restored(stripe);
        return link.send(Request.cmd(Command.UNLINK).arg(copy))
                .compose(gone -> copyEntries(stripe, Position.ZERO, through))
                .compose(copied -> link.send(Scripts.eval(Scripts.REPLACE_WITH_COPY, names.live(stripe), copy)
                        .arg(Digits.ofEntryId(through))
                        .arg(Digits.ofEntryId(fence))
                        .arg(LiveLogKeys.mark(stripe))))
                .mapEmpty();
    }

    private Future<Void> copyEntries(StripeId stripe, Position after, Position through) {
        if (!through.isAfter(after)) {
            return VertxContexts.succeeded(link.context());
        }
        Request copy = Scripts.eval(Scripts.COPY_ENTRIES, names.live(stripe), names.restored(stripe))
                .arg(Digits.ofEntryId(after.next()))
                .arg(Digits.ofEntryId(through))
                .arg(COPIED_AT_ONCE);
        return link.send(copy)
                .compose(last -> last == null
                        ? VertxContexts.succeeded(link.context())
                        : copyEntries(stripe, position(last.toBuffer()), through));
    }

    @Override
    public int inFlight() {
        return link.inFlight() + packs.waiting();
    }

    @Override
    public long bytesInFlight() {
        return link.bytesInFlight() + packs.waitingBytes();
    }

    @Override
    public void close() {
        link.close();
    }
}
