package dev.tidemark.spread;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.MemberDirectory;
import dev.tidemark.keeper.Siblings;
import dev.tidemark.read.StreamState;
import dev.tidemark.stream.Appends;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the members in one shard in step with the other members of their streams. Any event loop.
 *
 * <p>Before its first append, a member <i>aligns</i>: it learns how far the ids of the others are, and tells them if its own are ahead of the
 * clock. A short while after appends, one of the members <i>announces</i> the newest event to all, so that order becomes final without a
 * reader. An idle member sends nothing.
 */
public final class MemberNews {
    /** Shortest time between an append and its announcement. */
    private static final long ANNOUNCE_MS = 200;

    /** Longest wait for the other members, unless this one's ids are ahead of the clock. */
    private static final long ASK_MS = 500;

    private final MemberDirectory directory;
    private final SpreadPorts ports;
    private final BooleanSupplier stopping;
    private final Map<KeeperStream, Member> members = new ConcurrentHashMap<>();

    /** @param stopping true once the shard leaves this node */
    public MemberNews(MemberDirectory directory, SpreadPorts ports, BooleanSupplier stopping) {
        this.directory = directory;
        this.ports = ports;
        this.stopping = stopping;
    }

    private Member of(KeeperStream stream) {
        Member known = members.get(stream);
        if (known != null) {
            return known;
        }
        members.keySet().removeIf(KeeperStream::isDeleted);
        return members.computeIfAbsent(stream, Member::new);
    }

    /** The same appends. Those to a member wait until it is aligned, and are announced. */
    public Appends around(Appends appends) {
        return (stream, stripe, events, request, expectedEnd) -> {
            if (stream.membership() == null) {
                return appends.append(stream, stripe, events, request, expectedEnd);
            }
            Member member = of((KeeperStream) stream);
            return member.aligned()
                    .compose(aligned -> appends.append(stream, stripe, events, request, expectedEnd))
                    .onSuccess(appended -> member.announceSoon());
        };
    }

    /** Takes news from a reader or another member. */
    void heard(KeeperStream stream, MemberCalls.News news) {
        Member member = of(stream);
        member.siblings.follow(news.caughtUpMs());
        member.siblings.sealed(news.sealed());
        directory.reach(stream, news.newest());
    }

    /** Completes a member's own state. Has its events announced if nobody has done that, as after a take-over. */
    MemberCalls.MemberState state(KeeperStream stream, StreamState own) {
        Member member = of(stream);
        if (member.hasNews()) {
            member.announceSoon();
        }
        return new MemberCalls.MemberState(own, member.siblings.sealed(), member.siblings.caughtUpMs());
    }

    private final class Member {
        private final KeeperStream stream;
        private final Siblings siblings;
        private final SpreadStream all;
        private final int index;

        /** The last attempt to align; null before the first one, and after one that failed. */
        private final AtomicReference<@Nullable Future<Void>> alignment = new AtomicReference<>();

        private final AtomicBoolean announcing = new AtomicBoolean();

        Member(KeeperStream stream) {
            this.stream = stream;
            siblings = Objects.requireNonNull(stream.siblings);
            all = new SpreadStream(Spread.of(stream), ports, () -> {});
            index = stream.node(0);
        }

        // ---- before the first append

        Future<Void> aligned() {
            Future<Void> known = alignment.get();
            if (known != null) {
                return known.succeeded()
                        ? Future.succeededFuture()
                        : ports.callers().here(known);
            }
            Promise<Void> mine = Promise.promise();
            if (!alignment.compareAndSet(null, mine.future())) {
                return aligned();
            }
            stream.open()
                    .compose(open -> all.standing(ASK_MS))
                    .compose(this::align)
                    .onFailure(failure -> alignment.set(null))
                    .onComplete(mine);
            return mine.future();
        }

        /**
         * This member starts above the newest event, and above the lowest frontier of the others, because Redis may have lost its own. A
         * member that isn't told of ids ahead would hide its events below them, so this one waits for it, or for the clock.
         */
        private Future<Void> align(Standing standing) {
            siblings.follow(standing.caughtUpMs());
            siblings.sealed(standing.frontier());
            Position lowest = standing.without(member -> member == index).lowestFrontier();
            Position passed = Position.max(standing.newest(), lowest.equals(Position.MAX) ? Position.ZERO : lowest);
            long firstMs = Math.max(siblings.firstIdMs(), passed.ms() + 1);
            long wallMs = ports.clock().wallMs();
            if (firstMs <= wallMs) {
                return Future.succeededFuture();
            }
            siblings.lead(firstMs, wallMs);
            long aheadMs = siblings.caughtUpMs() - wallMs;
            long sinceNs = ports.clock().monotonicNs();
            return all.tell(new MemberCalls.News(Position.ZERO, Position.ZERO, siblings.caughtUpMs()), aheadMs)
                    .compose(told -> told.missing().isEmpty() || ports.leftMs(sinceNs, aheadMs) <= 0
                            ? Future.succeededFuture()
                            : ports.pause(Math.min(ASK_MS, ports.leftMs(sinceNs, aheadMs)))
                                    .compose(later -> alignAgain(told)));
        }

        private Future<Void> alignAgain(Standing standing) {
            return stopping.getAsBoolean()
                    ? Future.failedFuture(
                            Problem.unavailable(Problem.Stored.NO, "the shard has left this node; nothing was stored"))
                    : align(standing);
        }

        // ---- after appends

        /** True if this member has an event that the others may not know of. */
        boolean hasNews() {
            return stream.newest().isAfter(siblings.reached());
        }

        void announceSoon() {
            if (!announcing.get() && announcing.compareAndSet(false, true)) {
                Position heard = siblings.reached();
                // The members' pauses differ, so that one of them comes first and speaks for all.
                ports.loops().loop().schedule(ANNOUNCE_MS + ANNOUNCE_MS * index / all.members(), () -> announce(heard));
            }
        }

        private void announce(Position heardBefore) {
            if (stopping.getAsBoolean() || stream.isDeleted()) {
                return;
            }
            boolean isFirst = siblings.reached().equals(heardBefore) && hasNews();
            Future<?> announced = isFirst ? all.standing(ASK_MS).compose(this::announce) : Future.succeededFuture();
            announced.onComplete(ended -> {
                announcing.set(false);
                if (ended.succeeded() && hasNews()) {
                    announceSoon();
                }
            });
        }

        private Future<Standing> announce(Standing standing) {
            Position newest = standing.newest();
            return all.reach(standing, newest, ASK_MS)
                    .compose(reached -> all.tell(new MemberCalls.News(newest, reached.frontier(), 0), ASK_MS));
        }
    }
}
