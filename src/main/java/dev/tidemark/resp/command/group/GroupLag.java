package dev.tidemark.resp.command.group;

import dev.tidemark.event.Finish;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupInfo;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import dev.tidemark.resp.command.Entries;
import dev.tidemark.resp.connection.Reply;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The {@code entries-read} and {@code lag} of a group. Autoscalers treat nil as "no work". So if the lag doesn't follow from the stream's ordinals, the first
 * waiting entries are counted, and the rest is estimated. Both values are null only if the stream can't be read.
 */
public record GroupLag(@Nullable Long read, @Nullable Long lag) {
    private static final long GROUP_BYTES = 512;
    private static final int SAMPLE_EVENTS = 1_000;
    private static final long SAMPLE_BYTES = 256 << 10;

    /** Adds entries below the position that were never delivered to the lag. */
    GroupLag plus(long waiting) {
        return new GroupLag(read == null ? null : Math.max(0, read - waiting), lag == null ? null : lag + waiting);
    }

    /** Computes the lags of some groups in their order. Only one sample is on the heap at a time. */
    public static Future<List<GroupLag>> ofAll(Reply reply, Entries entries, List<GroupInfo> groups) {
        Promise<List<GroupLag>> done = Promise.promise();
        reply.countRetained(GROUP_BYTES * groups.size());
        next(reply, entries, groups, new ArrayList<>(), done);
        return done.future();
    }

    private static void next(
            Reply reply, Entries entries, List<GroupInfo> groups, List<GroupLag> lags, Promise<List<GroupLag>> done) {
        if (lags.size() == groups.size()) {
            done.complete(lags);
            return;
        }
        GroupInfo group = groups.get(lags.size());
        int same = 0;
        while (!hasSamePosition(groups.get(same), group)) {
            same++;
        }
        reply.on(same < lags.size() ? Future.succeededFuture(lags.get(same)) : of(entries, group), done, lag -> {
            lags.add(lag);
            reply.later(done, () -> next(reply, entries, groups, lags, done));
        });
    }

    /** True if two groups are at the same position, and so can share a sample. */
    private static boolean hasSamePosition(GroupInfo one, GroupInfo other) {
        return one.position().equals(other.position())
                && one.tally().passed() == other.tally().passed()
                && Objects.equals(one.behind(), other.behind());
    }

    /** Computes one group's lag. Never fails. */
    static Future<GroupLag> of(Entries entries, GroupInfo group) {
        GroupLag reported = new GroupLag(group.read(), group.behind());
        if (group.behind() != null) {
            return withoutDeleted(entries, group, group.behind()).otherwise(reported);
        }
        if (group.behindMs() == null) {
            return Future.succeededFuture(reported);
        }
        StreamName stream = group.id().stream();
        Sample sample = new Sample();
        return sample.take(entries, group)
                .compose(isAll -> entries.reads().seam(stream).map(seam -> {
                    long lag = isAll
                            ? sample.events
                            : sample.estimate(seam, group.tally().passed());
                    return new GroupLag(Math.max(0, seam.appended() - lag), lag);
                }))
                .otherwise(group.behindMs() > 0 ? new GroupLag(group.tally().passed(), 1L) : reported);
    }

    /** Subtracts deleted entries from the lag. The group may have passed some of them without storing its position, so a short lag is counted exactly. */
    private static Future<GroupLag> withoutDeleted(Entries entries, GroupInfo group, long behind) {
        Future<Long> lag = behind == 0
                ? Future.succeededFuture(0L)
                : entries.deleted(group.id().stream()).compose(deleted -> {
                    int waiting = deleted.tailSet(group.position(), false).size();
                    Sample sample = new Sample();
                    return waiting == 0
                            ? Future.succeededFuture(behind)
                            : sample.take(entries, group)
                                    .map(isAll ->
                                            Math.min(behind, Math.max(sample.events, isAll ? 0 : behind - waiting)));
                });
        return lag.map(counted -> new GroupLag(group.read(), counted));
    }

    /** A sample of the first entries after a group's position. */
    private static final class Sample {
        private int events;
        private long bytes;
        private long firstMs = Long.MAX_VALUE;
        private long lastMs;

        /** Reads the sample. The result is true if it has all waiting entries. */
        Future<Boolean> take(Entries entries, GroupInfo group) {
            return entries.scan(
                            group.id().stream(),
                            new PositionRange(group.position(), Position.MAX, Long.MAX_VALUE, false))
                    .compose(this::take);
        }

        private Future<Boolean> take(Reads.Scan scan) {
            return scan.next(SAMPLE_EVENTS - events, SAMPLE_BYTES - bytes).compose(page -> {
                for (Slice slice : page.events()) {
                    // A group doesn't deliver the finish.
                    events += slice.count() - (Finish.is(slice.chunk().type(slice.to() - 1)) ? 1 : 0);
                    bytes += slice.jsonBytes();
                    firstMs = Math.min(firstMs, slice.first().ms());
                    lastMs = slice.last().ms();
                }
                if (!page.complete()) {
                    throw new Problem(Problem.Kind.UNAVAILABLE, "a part of the stream is away");
                }
                return page.end() || events >= SAMPLE_EVENTS || bytes >= SAMPLE_BYTES
                        ? Future.succeededFuture(page.end())
                        : take(scan);
            });
        }

        /** Estimates the lag. Assumes that entries kept coming at the sample's rate, but counts no more than the group hasn't passed. */
        long estimate(Seam seam, long passed) {
            double rate = events / (lastMs - firstMs + 1.0);
            long byRate = Math.round(rate * (seam.tail().ms() - firstMs + 1));
            return Math.max(
                    events, lastMs == firstMs ? seam.appended() - passed : Math.min(byRate, seam.appended() - passed));
        }
    }
}
