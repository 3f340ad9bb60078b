package dev.tidemark.resp.command;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.PositionRange;
import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.Request;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * {@code XREAD [COUNT n] [BLOCK ms] STREAMS key … id …}: the entries of some streams after the ids that the client has. With BLOCK, a read without entries
 * waits until one of the streams has some. A transient fault isn't an error then, because some libraries end for good at the first one.
 */
final class ReadCommand {
    /** Most entries of each stream that a read without COUNT gets after it has waited, as in Redis. */
    private static final long WAITED_ENTRIES_MAX = 1_000;
    /** Number of streams that a read handles in one task of the event loop. */
    private static final int STREAMS_PER_TASK = 16;

    private final Reply reply;
    private final CommandPorts ports;
    private final long beganNs;
    private final Promise<Void> done = Promise.promise();

    private final List<Key> keys = new ArrayList<>();
    /** Most entries of each stream; 0 if the client names no number. */
    private long count;
    /** Longest wait; 0 for ever, negative for none. */
    private long blockMs = -1;

    private boolean isWaiting;
    /** True while the streams are being polled. */
    private boolean isPolling;
    /** True if there may be more entries than the running poll has seen. */
    private boolean isWoken;

    /** True if the last poll has met a transient fault. */
    private boolean hadTransientFault;

    private @Nullable Runnable unblock;
    private @Nullable Runnable timeout;
    private @Nullable Runnable nextPoll;

    /** A stream that is read. */
    private static final class Key {
        private final byte[] name;
        /** True for {@code +}: only the last entry. */
        private final boolean wantsLast;

        /** The client's position; null for {@code $} until the end of the stream is known. */
        private @Nullable Position after;

        /** False if the stream had nothing at the last poll, and hasn't advanced since. */
        private boolean isDue = true;

        private @Nullable Runnable unfollow;

        Key(byte[] name, byte[] id) {
            this.name = name;
            wantsLast = Arrays.equals(id, new byte[] {'+'});
            after = wantsLast ? Position.ZERO : after(id);
        }

        void unfollow() {
            if (unfollow != null) {
                unfollow.run();
                unfollow = null;
            }
        }
    }

    private ReadCommand(Reply reply, CommandPorts ports) {
        this.reply = reply;
        this.ports = ports;
        beganNs = ports.clock().monotonicNs();
    }

    static Future<Void> run(Reply reply, CommandPorts ports) {
        ReadCommand read = new ReadCommand(reply, ports);
        read.parse(reply.request);
        read.poll();
        return read.done
                .future()
                .andThen(ended -> read.stopWaiting())
                .recover(failure -> GapErrors.ofRange(reply, ports, failure));
    }

    // ---- the request

    private void parse(Request request) {
        ReadOptions options = ReadOptions.parse(request, false);
        count = options.count();
        blockMs = reply.mayBlock() ? options.blockMs() : -1;
        for (int i = 0; i < options.keys().size(); i++) {
            keys.add(new Key(options.keys().get(i), options.ids().get(i)));
        }
    }

    private static @Nullable Position after(byte[] id) {
        if (Arrays.equals(id, new byte[] {'$'})) {
            return null;
        }
        if (Arrays.equals(id, new byte[] {'>'})) {
            throw ErrorReply.error("The > ID can be specified only when calling XREADGROUP using the GROUP <group>"
                    + " <consumer> option.");
        }
        return EntryId.exact(id).position();
    }

    // ---- reading

    private void poll() {
        isPolling = true;
        isWoken = false;
        hadTransientFault = false;
        poll(0, new EntryRange.PageBudget(), new ArrayList<>(), new ArrayList<>());
    }

    /** Counts the entries of one stream after the other, and continues with those that have some. */
    private void poll(int from, EntryRange.PageBudget budget, List<Key> found, List<EntryRange> entries) {
        for (int i = from; i < keys.size(); i++) {
            Key key = keys.get(i);
            StreamName name = reply.client.stream(key.name);
            boolean isDue = key.isDue;
            key.isDue = false;
            if (name == null || !isDue) {
                continue;
            }
            int next = i + 1;
            Position after = key.after;
            if (after == null) {
                reply.on(
                        outlasting(key, findEnd(key, name)),
                        done,
                        known -> next(next, () -> poll(next, budget, found, entries)));
                return;
            }
            if (ports.keyspace().mayHaveMore(name, after)) {
                PositionRange range =
                        new PositionRange(after, Position.MAX, key.wantsLast ? 1 : limit(), key.wantsLast);
                EntryRange behind =
                        new EntryRange(reply, key.wantsLast ? ports.passingGaps() : ports.rules(), budget, name, range);
                reply.on(
                        outlasting(
                                key,
                                behind.counted()
                                        .compose(counted -> counted.unlessReplaced(ports.keyspace()))
                                        .map(counted -> !counted.isEmpty())),
                        done,
                        has -> {
                            if (has) {
                                found.add(key);
                                entries.add(behind);
                            }
                            next(next, () -> poll(next, budget, found, entries));
                        });
                return;
            }
        }
        if (!found.isEmpty()) {
            stopWaiting();
            reply.out.streams(found.size());
            write(0, found, entries);
        } else if (blockMs < 0) {
            endWithoutEntries();
        } else {
            await();
        }
    }

    /** Continues with the next stream, and sometimes yields the event loop, because a client may name thousands. */
    private void next(int index, Runnable step) {
        if (index % STREAMS_PER_TASK == 0) {
            reply.later(done, step);
        } else {
            step.run();
        }
    }

    /** Finds the position that {@code $} stands for. The next poll reads from there. */
    private Future<Boolean> findEnd(Key key, StreamName name) {
        return reply.with(CommandPorts.orIfAbsent(ports.keyspace().end(name), Position.ZERO), end -> {
                    key.after = end;
                    key.isDue = true;
                    isWoken = true;
                })
                .map(true);
    }

    /** Lets a read with BLOCK outlast a stream that is unreachable for a while, as during a take-over. The step's result is then false. */
    private Future<Boolean> outlasting(Key key, Future<Boolean> step) {
        return step.recover(failure -> {
            if (blockMs < 0
                    || !(failure instanceof Problem problem)
                    || !problem.kind().retryable()) {
                return Future.failedFuture(failure);
            }
            key.isDue = true;
            hadTransientFault = true;
            return Future.succeededFuture(false);
        });
    }

    private long limit() {
        if (count > 0) {
            return count;
        }
        return isWaiting ? WAITED_ENTRIES_MAX : ports.options().entriesMax();
    }

    private void write(int i, List<Key> found, List<EntryRange> entries) {
        if (i == found.size()) {
            done.complete();
            return;
        }
        reply.out.stream(found.get(i).name);
        int next = i + 1;
        reply.on(entries.get(i).write(), done, written -> next(next, () -> write(next, found, entries)));
    }

    private void endWithoutEntries() {
        reply.out.noArray();
        done.tryComplete();
    }

    private void timeOut() {
        if (isWaiting) {
            endWithoutEntries();
        }
    }

    // ---- waiting

    private void await() {
        if (!isWaiting) {
            unblock = ports.block(reply);
            isWaiting = true;
            reply.whenGone = this::stopWaiting;
            if (blockMs > 0) {
                long spentMs = (ports.clock().monotonicNs() - beganNs) / 1_000_000;
                timeout = ports.loop().schedule(Math.max(1, blockMs - spentMs), this::timeOut);
            }
        }
        if (followAll() || isWoken) {
            // Events may have come before the stream was followed.
            reply.later(done, this::poll);
            return;
        }
        isPolling = false;
        if (nextPoll == null && (hadTransientFault || keys.stream().anyMatch(key -> key.unfollow == null))) {
            nextPoll = ports.loop().schedule(TailWatch.ABSENT_MS, () -> {
                nextPoll = null;
                wake();
            });
        }
    }

    /** Follows the streams that the client may read now. True if there is one that wasn't followed before. */
    private boolean followAll() {
        boolean isNew = false;
        for (Key key : keys) {
            StreamName name = reply.client.stream(key.name);
            if (name == null) {
                key.unfollow();
            } else if (key.unfollow == null) {
                key.unfollow = ports.tails().follow(name, () -> {
                    key.isDue = true;
                    wake();
                });
                key.isDue = true;
                isNew = true;
            }
        }
        return isNew;
    }

    private void wake() {
        isWoken = true;
        if (!isPolling && isWaiting) {
            isPolling = true;
            reply.later(done, this::poll);
        }
    }

    private void stopWaiting() {
        if (!isWaiting) {
            return;
        }
        isWaiting = false;
        keys.forEach(Key::unfollow);
        for (Runnable end : new Runnable[] {unblock, timeout, nextPoll}) {
            if (end != null) {
                end.run();
            }
        }
    }
}
