package dev.tidemark.resp.command;

import dev.tidemark.edge.ClientLimits;
import dev.tidemark.edge.RefusalLog;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.Reads;
import dev.tidemark.resp.connection.Reply;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import io.vertx.core.Future;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The services that commands use.
 *
 * @param reads reads streams
 * @param keyspace finds and follows streams
 * @param writing null for a port that only reads
 * @param tails wakes reads that wait for events
 * @param cursors the positions of clients that list streams
 * @param blocked number of clients of all edges that wait for events
 * @param limits limits for each client
 * @param loop the event loop that runs the commands
 */
public record CommandPorts(
        Reads reads,
        Keyspace keyspace,
        @Nullable WritePorts writing,
        CommandOptions options,
        PortWarnings warnings,
        TailWatch tails,
        ScanCursors cursors,
        AtomicInteger blocked,
        ClientLimits limits,
        RefusalLog refusals,
        EventLoop loop,
        Clock clock) {
    /** True if a key names a stream that the client may read. */
    Future<Boolean> exists(Reply reply, int word) {
        StreamName name = reply.client.stream(reply.request.word(word));
        return name == null ? Future.succeededFuture(false) : keyspace.names().has(name);
    }

    /** A page of the names that the client may read. */
    Future<List<String>> names(Reply reply, String after, int limit) {
        return keyspace.names().list(reply.client.readable(), after, limit);
    }

    /**
     * Counts a client as one that waits for events.
     *
     * @return an action that ends the counting
     * @throws Problem if the client has too many subscriptions
     */
    public Runnable block(Reply reply) {
        String client = reply.client.identity();
        limits.subscribe(client);
        reply.block();
        var unused = blocked.incrementAndGet();
        return () -> {
            limits.unsubscribe(client);
            reply.isBlocked = false;
            var unusedCount = blocked.decrementAndGet();
        };
    }

    public static <T> Future<T> orIfAbsent(Future<T> read, T instead) {
        return read.recover(failure ->
                Problem.isNotFound(failure) ? Future.succeededFuture(instead) : Future.failedFuture(failure));
    }

    public Entries entries() {
        return new Entries(reads, keyspace);
    }

    EntryRange.Rules rules() {
        return new EntryRange.Rules(
                entries()::scan, options.entriesMax(), options.onGap() == CommandOptions.OnGap.CONTINUE);
    }

    /** Like {@link #passingGaps}, but a blank is an entry. */
    EntryRange.Rules withBlanks() {
        return new EntryRange.Rules(reads::scan, options.entriesMax(), true);
    }

    /** The rules for a reply that describes only the existing entries, and so passes gaps silently. */
    EntryRange.Rules passingGaps() {
        return new EntryRange.Rules(entries()::scan, options.entriesMax(), true);
    }
}
