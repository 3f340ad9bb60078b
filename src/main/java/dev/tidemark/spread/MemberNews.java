package dev.tidemark.spread;

import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.MemberDirectory;
import dev.tidemark.keeper.MemberProgress;
import dev.tidemark.read.StreamState;
import dev.tidemark.stream.Appends;
import io.vertx.core.Future;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * Keeps the members in one shard in step with the other members of their streams. Any event loop.
 *
 * <p>Appends wait for the member's {@link Alignment}. A short while after appends, one of the members <i>announces</i> the newest event to all,
 * so that order becomes final without a reader. A member without appends sends nothing.
 */
public final class MemberNews {
    /** Shortest time between an append and its announcement. */
    private static final long ANNOUNCE_MS = 200;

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

    /** Wraps appends: an append to a member waits until the member is aligned, and is announced afterwards. */
    public Appends around(Appends appends) {
        return (stream, stripe, events, request, expectedEnd, order) -> {
            if (stream.membership() == null) {
                return appends.append(stream, stripe, events, request, expectedEnd, order);
            }
            Member member = of((KeeperStream) stream);
            return member.alignment
                    .whenAligned(() -> appends.append(stream, stripe, events, request, expectedEnd, order))
                    .onSuccess(appended -> member.announceSoon());
        };
    }

    /** Applies the progress that a reader or another member has reported. */
    void receive(KeeperStream stream, MemberCalls.News news) {
        Member member = of(stream);
        member.alignment.recordLeads(news.caughtUpMs(), news.proposedMs());
        member.memberProgress.sealed(news.sealed());
        directory.reach(stream, news.newest());
    }

    /**
     * Adds the known progress of the other members to a member's own state. Schedules an announcement if the member's
     * events had none, as after a take-over.
     */
    MemberCalls.MemberState state(KeeperStream stream, StreamState own) {
        Member member = of(stream);
        if (member.hasNews()) {
            member.announceSoon();
        }
        member.alignIfAhead(own.seam().tail());
        return new MemberCalls.MemberState(
                own, member.memberProgress.sealed(), member.memberProgress.caughtUpMs(), member.alignment.proposedMs());
    }

    private final class Member {
        private final KeeperStream stream;
        private final MemberProgress memberProgress;
        private final SpreadStream all;
        private final int index;

        private final Alignment alignment;
        private final AtomicBoolean wasAhead = new AtomicBoolean();
        private final AtomicBoolean announcing = new AtomicBoolean();

        Member(KeeperStream stream) {
            this.stream = stream;
            memberProgress = Objects.requireNonNull(stream.memberProgress);
            all = new SpreadStream(Spread.of(stream), ports, () -> {});
            index = stream.node(0);
            alignment = new Alignment(index, memberProgress, all, stream::open, stopping);
        }

        /**
         * Aligns once if the tail is ahead of the clock, as the end of a loss may be. The other members will reach that
         * position, so they need the lead even without an append here.
         */
        void alignIfAhead(Position tail) {
            if (tail.ms() > ports.clock().wallMs() && !wasAhead.getAndSet(true)) {
                var unused = alignment.whenAligned(Future::succeededFuture);
            }
        }

        // ---- after appends

        /** True if this member has an event that the others may not know of. */
        boolean hasNews() {
            return stream.newest().isAfter(memberProgress.reached());
        }

        void announceSoon() {
            if (!announcing.get() && announcing.compareAndSet(false, true)) {
                Position heard = memberProgress.reached();
                // The members' delays differ, so that one of them comes first and announces for all.
                ports.loops().loop().schedule(ANNOUNCE_MS + ANNOUNCE_MS * index / all.members(), () -> announce(heard));
            }
        }

        private void announce(Position heardBefore) {
            if (stopping.getAsBoolean() || stream.isDeleted()) {
                return;
            }
            boolean isFirst = memberProgress.reached().equals(heardBefore) && hasNews();
            Future<?> announced =
                    isFirst ? all.memberStates(Alignment.ASK_MS).compose(this::announce) : Future.succeededFuture();
            announced.onComplete(ended -> {
                announcing.set(false);
                if (ended.succeeded() && hasNews()) {
                    announceSoon();
                }
            });
        }

        private Future<MemberStates> announce(MemberStates states) {
            Position newest = states.newest();
            return all.reach(states, newest, Alignment.ASK_MS)
                    .compose(reached -> all.broadcast(reached.news(newest), Alignment.ASK_MS));
        }
    }
}
