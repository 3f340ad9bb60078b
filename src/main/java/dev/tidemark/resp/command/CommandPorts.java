package dev.tidemark.resp.command;

import dev.tidemark.edge.ClientLimits;
import dev.tidemark.read.Reads;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Things that commands use.
 *
 * @param reads reads streams
 * @param entriesMax most entries of an answer to a read without COUNT
 * @param passesGaps true to pass gaps silently, as Redis does
 * @param tails wakes reads that wait for events
 * @param cursors the places of clients that list streams
 * @param blocked number of clients of all edges that wait for events
 * @param limits limits for each client
 * @param loop the event loop that runs the commands
 * @param clock tells the time
 */
public record CommandPorts(
        Reads reads,
        int entriesMax,
        boolean passesGaps,
        TailWatch tails,
        ScanCursors cursors,
        AtomicInteger blocked,
        ClientLimits limits,
        EventLoop loop,
        Clock clock) {
    EntryRange.Rules rules() {
        return new EntryRange.Rules(reads, entriesMax, passesGaps);
    }
}
