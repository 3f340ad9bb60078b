package dev.tidemark.resp.command.group;

import dev.tidemark.access.Right;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Take;
import dev.tidemark.resp.command.CommandOptions;
import dev.tidemark.resp.command.CommandPorts;
import dev.tidemark.resp.command.EntryId;
import dev.tidemark.resp.command.GapErrors;
import dev.tidemark.resp.command.ReadOptions;
import dev.tidemark.resp.command.WritePorts;
import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.Request;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * {@code XREADGROUP GROUP group consumer [COUNT n] [BLOCK ms] [CLAIM ms] [NOACK] STREAMS key … id …}: takes entries for {@code >}, and returns the consumer's
 * pending ones for an id.
 *
 * <p>A read with one key waits in its take, and so queues with the group's other consumers. A read with several keys watches them all, and then takes. A
 * transient fault isn't an error for a read with BLOCK, because some libraries end for good at the first error.
 */
public final class GroupReadCommand {
    /** Most entries of each stream without COUNT. A group may be years behind. */
    private static final int COUNT_DEFAULT = 1_000;
    /** Pause after a transient fault. */
    private static final long RETRY_MS = 100;
    /** Time by which a call may outlast BLOCK. In a cluster, a call would wait much longer for a shard that has no owner. */
    private static final long LATE_MS = 1_000;

    private final Reply answer;
    private final CommandPorts ports;
    private final ReadOptions options;
    private final long bytesMax;
    private final boolean blocks;
    private final long beganNs;
    private final List<GroupKey> keys = new ArrayList<>();
    private final Promise<Void> done = Promise.promise();

    /** True while the keys are polled, or the next poll is due. */
    private boolean isPolling = true;
    /** True if the last poll has met a transient fault. */
    private boolean hadTransientFault;

    private long keptBytes;
    private boolean isOver;
    /** Removes this read from the count of blocked clients; null until the read waits. */
    private @Nullable Runnable unblock;

    private @Nullable Runnable cancelTimeout;

    private GroupReadCommand(Reply answer, CommandPorts ports, WritePorts writing) {
        this.answer = answer;
        this.ports = ports;
        options = ReadOptions.parse(answer.request, true);
        bytesMax = writing.limits().pageBytesMax();
        blocks = options.blockMs() >= 0 && answer.mayBlock();
        beganNs = ports.clock().monotonicNs();
    }

    public static Future<Void> run(Reply answer, CommandPorts ports, WritePorts writing) {
        GroupReadCommand read = new GroupReadCommand(answer, ports, writing);
        answer.whenGone = () -> read.end(false);
        read.begin(writing.groups());
        return read.done
                .future()
                .andThen(ended -> read.end(false))
                .recover(failure -> GapErrors.ofGroup(answer, ports, failure));
    }

    // ---- the request

    private void begin(Groups groups) {
        Request request = answer.request;
        GroupKey.Reader reader = new GroupKey.Reader(
                GroupCommands.consumer(request, options.groupAt() + 1),
                (int) Math.min(options.count() == 0 ? COUNT_DEFAULT : options.count(), GroupLimits.EVENTS_MAX),
                options.noAck() ? Take.Mode.NO_ACK : Take.Mode.PLAIN,
                options.claimMs(),
                ports.options().onGap() != CommandOptions.OnGap.CONTINUE);
        ErrorReply wrong = null;
        for (int i = 0; wrong == null && i < options.keys().size(); i++) {
            byte[] name = options.keys().get(i);
            Position after = null;
            try {
                after = after(options.ids().get(i));
            } catch (ErrorReply noId) {
                wrong = noId;
            }
            NamedGroup group = new NamedGroup(answer, groups, name, request.word(options.groupAt()), Right.CONSUME);
            keys.add(new GroupKey(name, group, groups, reader, after));
        }
        if (blocks && options.blockMs() > 0) {
            cancelTimeout = ports.loop().schedule(options.blockMs() + LATE_MS, this::timeOut);
        }
        if (keys.size() == 1 && wrong == null) {
            poll();
        } else {
            find(0, wrong);
        }
    }

    private static @Nullable Position after(byte[] id) {
        if (Arrays.equals(id, new byte[] {'$'})) {
            throw ErrorReply.error(
                    "The $ ID is meaningless in the context of XREADGROUP: you want to read the history of"
                            + " this consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would"
                            + " just return an empty result set.");
        }
        Position after = Arrays.equals(id, new byte[] {'>'})
                ? Position.MAX
                : EntryId.exact(id).position();
        return after.equals(Position.MAX) ? null : after;
    }

    /** Makes sure that all groups exist before anything is taken. */
    private void find(int index, @Nullable ErrorReply wrong) {
        if (index < keys.size()) {
            GroupKey key = keys.get(index);
            when(key.group.find(), found -> {
                if (found.failed() && !(blocks && isTransient(found.cause()))) {
                    done.fail(error(key, found.cause()));
                } else {
                    later(() -> find(index + 1, wrong));
                }
            });
        } else if (wrong != null) {
            done.fail(wrong);
        } else {
            poll();
        }
    }

    // ---- taking

    private void poll() {
        hadTransientFault = false;
        poll(0, bytesMax);
    }

    /** Polls one key after the other, as long as the reply has room. */
    private void poll(int from, long bytesLeft) {
        for (int i = from; i < keys.size() && bytesLeft > 0; i++) {
            GroupKey key = keys.get(i);
            if (key.isDue) {
                key.isDue = false;
                int next = i + 1;
                when(key.poll(bytesLeft, keys.size() == 1 && unblock != null ? waitMs() : 0), checked -> {
                    if (goesOn(key, checked)) {
                        pollNext(next, key.isInReply() && !keep(key) ? 0 : bytesLeft - key.bytes());
                    }
                });
                return;
            }
        }
        polled();
    }

    /** Counts the entries of a key. False if memory is short, so that the other keys are left to the next read. */
    private boolean keep(GroupKey key) {
        if (!options.noAck()) {
            answer.admit(key.bytes());
        }
        keptBytes += key.keptBytes();
        answer.countRetained(keptBytes);
        // A read of pending entries must list all its keys, because a client treats a missing key as empty.
        return key.readsPending() || answer.memory().hasSpare();
    }

    private void pollNext(int next, long bytesLeft) {
        if (next == keys.size()) {
            polled();
        } else {
            later(() -> poll(next, bytesLeft));
        }
    }

    /** Records the result of a poll. Returns false if a failure has ended the read. */
    private boolean goesOn(GroupKey key, AsyncResult<Boolean> more) {
        if (more.succeeded() && key.hasGap()) {
            // The error withdraws the entries of other keys. That isn't possible after a claim, or with NOACK.
            if (!hasEntries() || !(options.noAck() || options.claimMs() >= 0)) {
                done.fail(key.reportGap());
                return false;
            }
            key.postponeGap();
        } else if (more.succeeded()) {
            key.isDue |= more.result();
        } else if (blocks && isTransient(more.cause())) {
            key.isDue = true;
            hadTransientFault = true;
        } else if (!hasEntries()) {
            // Fail only if no other key has entries. Otherwise the next read gets the failure.
            done.fail(error(key, more.cause()));
            return false;
        }
        return true;
    }

    private boolean hasEntries() {
        return keys.stream().anyMatch(GroupKey::isInReply);
    }

    private void polled() {
        boolean isDue = keys.stream().anyMatch(key -> key.isDue);
        if (hasEntries() || (blocks ? waitMs() == 0 : !isDue)) {
            reply();
            return;
        }
        if (blocks) {
            block();
        }
        if (isDue || keys.size() == 1) {
            keys.get(0).isDue |= keys.size() == 1;
            pollSoon(hadTransientFault);
        } else {
            watch();
        }
    }

    private void pollSoon(boolean afterFault) {
        if (afterFault) {
            ports.loop().schedule(RETRY_MS, () -> later(this::poll));
        } else {
            later(this::poll);
        }
    }

    private void reply() {
        List<GroupKey> found = keys.stream().filter(GroupKey::isInReply).toList();
        end(true);
        if (found.isEmpty()) {
            answer.out.noArray();
            done.complete();
            return;
        }
        answer.out.streams(found.size());
        LongReply reply = new LongReply(answer);
        found.forEach(key -> key.addTo(reply));
        reply.writeAdmitted().onComplete(done);
    }

    // ---- waiting

    /** Time that the next call may wait; 0 if the time of the read is over. */
    private long waitMs() {
        long leftMs = options.blockMs() == 0
                ? Long.MAX_VALUE
                : options.blockMs() - (ports.clock().monotonicNs() - beganNs) / 1_000_000;
        return Math.max(0, Math.min(leftMs, GroupLimits.WAIT_MS_MAX));
    }

    private void block() {
        if (unblock == null) {
            unblock = ports.block(answer);
        }
    }

    private void watch() {
        isPolling = false;
        for (GroupKey key : keys) {
            if (!key.isWatching()) {
                when(key.watch(waitMs()), watched -> {
                    // A failed watch only triggers a poll, which decides if the failure ends the read.
                    key.isDue |= watched.failed() || watched.result();
                    if (!isPolling) {
                        isPolling = true;
                        pollSoon(watched.failed());
                    }
                });
            }
        }
    }

    /** Replies once BLOCK is over. A read with NOACK waits for its running call instead, because its events can't be withdrawn. */
    private void timeOut() {
        if (!isOver && !(options.noAck() && isPolling)) {
            reply();
        }
    }

    private void end(boolean isAnswered) {
        if (isOver) {
            return;
        }
        isOver = true;
        keys.forEach(key -> key.leave(isAnswered));
        for (Runnable end : new Runnable[] {unblock, cancelTimeout}) {
            if (end != null) {
                end.run();
            }
        }
    }

    // ---- steps and failures

    private void later(Runnable step) {
        answer.later(done, () -> {
            if (!isOver) {
                step.run();
            }
        });
    }

    private <T> void when(Future<T> call, Consumer<AsyncResult<T>> then) {
        answer.on(call.transform(Future::succeededFuture), done, result -> {
            if (!isOver) {
                then.accept(result);
            }
        });
    }

    private static boolean isTransient(Throwable failure) {
        return failure instanceof Problem problem && problem.kind().retryable();
    }

    private Throwable error(GroupKey key, Throwable failure) {

        if (!Problem.isNotFound(failure)) {
            return failure;
        }
        if (unblock == null) {
            return key.group.noGroup(" in XREADGROUP with GROUP option");
        }
        return new ErrorReply(
                NamedGroup.lacksGroup(failure)
                        ? "NOGROUP the consumer group this client was blocked on no longer exists"
                        : "UNBLOCKED the stream key no longer exists");
    }
}
