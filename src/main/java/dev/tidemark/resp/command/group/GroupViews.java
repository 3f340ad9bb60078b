package dev.tidemark.resp.command.group;

import dev.tidemark.access.Right;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupInfo;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.Groups;
import dev.tidemark.group.PendingPage;
import dev.tidemark.group.PendingQuery;
import dev.tidemark.group.Release;
import dev.tidemark.resp.command.CommandPorts;
import dev.tidemark.resp.command.Entries;
import dev.tidemark.resp.command.EntryId;
import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.ReplyWriter;
import dev.tidemark.resp.protocol.Request;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The commands that show groups: {@code XPENDING}, and their parts of {@code XINFO}. Dead and waiting events aren't shown. */
public final class GroupViews {
    private static final int RANGE_WORDS_MIN = 6;
    private static final int RANGE_WORDS_MAX = 9;
    private static final PendingQuery ALL =
            new PendingQuery(false, Position.ZERO, Position.MAX, null, 0, GroupLimits.TRACKED_MAX);

    private final Groups groups;
    private final Entries entries;
    private final Clock clock;

    public GroupViews(Groups groups, Entries entries, Clock clock) {
        this.entries = entries;
        this.groups = groups;
        this.clock = clock;
    }

    // ---- XPENDING

    /** {@code XPENDING key group [[IDLE ms] start end count [consumer]]}. */
    public Future<Void> pending(Reply answer) {
        NamedGroup group = NamedGroup.at(1, answer, groups, Right.READ);
        if (answer.request.count() == 3) {
            return answer.then(group.orNoGroup(group.call(groups::show)), info -> summary(answer, info));
        }
        PendingQuery query = query(answer.request);
        return answer.then(
                group.orNoGroup(group.call(id -> groups.pending(id, query))),
                page -> new LongReply(answer)
                        .array(
                                page.events(),
                                (event, out) -> out.array(4)
                                        .id(event.id())
                                        .text(event.consumer())
                                        .number(event.consumer().equals(Release.NOBODY) ? -1 : event.idleMs())
                                        .number(event.deliveries()))
                        .write());
    }

    private static PendingQuery query(Request request) {
        if (request.count() < RANGE_WORDS_MIN || request.count() > RANGE_WORDS_MAX) {
            throw ErrorReply.syntax();
        }
        boolean hasIdle = request.is(3, "idle");
        long idleMsMin = hasIdle ? Math.max(0, request.number(4)) : 0;
        int start = hasIdle ? 5 : 3;
        if (start + 2 >= request.count()) {
            throw ErrorReply.syntax();
        }
        long count = Math.max(0, request.number(start + 2));
        return new PendingQuery(
                false,
                EntryId.rangeStart(request.word(start)).position(),
                EntryId.rangeEnd(request.word(start + 1)).position(),
                start + 3 < request.count() ? request.text(start + 3) : null,
                idleMsMin,
                (int) Math.min(count, GroupLimits.TRACKED_MAX));
    }

    private static long delivered(GroupInfo group) {
        return group.pending() - group.waitingCount() - group.scheduledCount();
    }

    private static Future<Void> summary(Reply answer, GroupInfo group) {
        answer.out.array(4).number(delivered(group));
        if (delivered(group) == 0) {
            answer.out.none();
            answer.out.none();
            answer.out.noArray();
            return Future.succeededFuture();
        }
        GroupInfo.Scheduled scheduled = group.scheduled();
        var first = scheduled == null ? group.firstPending() : scheduled.firstOther();
        var last = scheduled == null ? group.lastPending() : scheduled.lastOther();
        GroupInfo.Waiting waiting = group.waiting();
        answer.out.id(waiting == null ? first : waiting.firstOther());
        answer.out.id(waiting == null ? last : waiting.lastOther());
        return new LongReply(answer)
                .array(
                        group.consumers().stream()
                                .filter(consumer -> consumer.pending() > 0)
                                .toList(),
                        (consumer, out) -> out.array(2).text(consumer.name()).text(Long.toString(consumer.pending())))
                .write();
    }

    // ---- XINFO

    public Future<List<GroupInfo>> list(StreamName stream) {
        return groups.list(stream);
    }

    /** {@code XINFO GROUPS key}. */
    public static Future<Void> groups(Reply answer, Entries entries, List<GroupInfo> all) {
        return answer.then(GroupLag.ofAll(answer, entries, all), lags -> groups(answer, all, lags.iterator()));
    }

    private static Future<Void> groups(Reply answer, List<GroupInfo> all, Iterator<GroupLag> lags) {
        return new LongReply(answer)
                .array(all, (group, out) -> {
                    out.map(6).text("name").text(group.id().name());
                    out.text("consumers").number(group.consumerCount());
                    out.text("pending").number(delivered(group));
                    writePosition(group, lags.next(), out);
                })
                .write();
    }

    private static void writePosition(GroupInfo group, GroupLag ofPosition, ReplyWriter out) {
        GroupLag lag = ofPosition.plus(group.passedWaitingCount());
        out.text("last-delivered-id").id(group.position());
        out.text("entries-read").numberOrNone(lag.read());
        out.text("lag").numberOrNone(lag.lag());
    }

    /** {@code XINFO CONSUMERS key group}. */
    public Future<Void> consumers(Reply answer) {
        NamedGroup group = NamedGroup.at(2, answer, groups, Right.READ);
        return answer.then(
                group.orElse(ErrorReply::noSuchKey, group.call(groups::show)),
                info -> new LongReply(answer)
                        .array(info.consumers(), (consumer, out) -> {
                            out.map(3).text("name").text(consumer.name());
                            out.text("pending").number(consumer.pending());
                            out.text("idle").number(consumer.idleMs());
                        })
                        .write());
    }

    /**
     * Writes groups as {@code XINFO STREAM FULL} has them. Only one group's events are on the heap at a time.
     *
     * @param count most pending entries of each group and each consumer
     */
    public Future<Void> full(Reply answer, List<GroupInfo> all, long count) {
        Promise<Void> done = Promise.promise();
        full(answer, all.iterator(), count, done);
        return done.future();
    }

    private void full(Reply answer, Iterator<GroupInfo> rest, long count, Promise<Void> done) {
        if (!rest.hasNext()) {
            done.complete();
            return;
        }
        // A group that is deleted meanwhile was counted already, and is shown as it was listed.
        GroupInfo listed = rest.next();

        Future<Void> written = answer.then(
                CommandPorts.orIfAbsent(retryingOverload(answer, () -> groups.show(listed.id())), listed),
                group -> answer.then(
                        CommandPorts.orIfAbsent(
                                retryingOverload(answer, () -> groups.pending(group.id(), ALL))
                                        .map(PendingPage::events),
                                List.<PendingPage.Event>of()),
                        events -> answer.then(
                                GroupLag.of(entries, group),
                                lag -> full(new LongReply(answer), group, lag, events, count)
                                        .write())));
        answer.on(written, done, one -> answer.later(done, () -> full(answer, rest, count, done)));
    }

    /**
     * Retries a call that was refused for lack of memory, because a reply that has begun can't be refused. No pause is needed, because the call itself waits
     * for memory.
     */
    private static <T> Future<T> retryingOverload(Reply answer, Supplier<Future<T>> call) {
        return call.get().recover(failure -> {
            if (!(failure instanceof Problem problem) || problem.kind() != Problem.Kind.OVERLOADED) {
                return Future.failedFuture(failure);
            }
            Promise<T> again = Promise.promise();
            answer.later(again, () -> retryingOverload(answer, call).onComplete(again));
            return again.future();
        });
    }

    private LongReply full(LongReply reply, GroupInfo group, GroupLag lag, List<PendingPage.Event> events, long count) {
        reply.add(out -> {
            writePosition(group, lag, out.map(7).text("name").text(group.id().name()));
            out.text("pel-count").number(events.size()).text("pending");
        });
        reply.array(
                first(events, count),
                (event, out) -> out.array(4)
                        .id(event.id())
                        .text(event.consumer())
                        .number(event.givenMs())
                        .number(event.deliveries()));
        reply.add(out -> out.text("consumers").array(group.consumers().size()));
        Map<String, List<PendingPage.Event>> held =
                events.stream().collect(Collectors.groupingBy(PendingPage.Event::consumer));
        long nowMs = clock.wallMs();
        for (GroupInfo.Consumer consumer : group.consumers()) {
            List<PendingPage.Event> own = held.getOrDefault(consumer.name(), List.of());
            reply.add(out -> {
                out.map(4).text("name").text(consumer.name());
                out.text("seen-time").number(nowMs - consumer.idleMs());
                out.text("pel-count").number(own.size()).text("pending");
            });
            reply.array(
                    first(own, count),
                    (event, out) ->
                            out.array(3).id(event.id()).number(event.givenMs()).number(event.deliveries()));
        }
        return reply;
    }

    private static <T> List<T> first(List<T> all, long count) {
        return all.subList(0, (int) Math.min(all.size(), count));
    }
}
