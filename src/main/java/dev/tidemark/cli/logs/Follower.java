package dev.tidemark.cli.logs;

import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the lines of a {@link GrowingFile} to the server, each once. A request is recorded in the {@link FollowState} before it is sent, and the next process
 * begins with that request, in case it wasn't stored. Not thread-safe.
 */
public final class Follower {
    /** The requests of one producer. */
    public interface Requests {
        String producer();

        /** Number of the next request. */
        long seq();

        /**
         * Returns when the lines are stored.
         *
         * @throws TooLarge if they must go in several requests
         */
        void send(List<byte[]> lines);
    }

    /** Two or more lines were too many for one request, and none is stored. */
    public static final class TooLarge extends RuntimeException {}

    private final String stream;
    private final FollowState state;
    private final LogFolder folder;
    private final FollowNotes notes;
    private GrowingFile file;
    private final FollowState.@Nullable SavedRequest last;
    /** The progress that the state file has as stored; null if that file has a request. */
    private @Nullable Progress settled;

    /** @param last the request that the state file has; null if that is empty */
    public Follower(
            String stream,
            FollowState state,
            FollowState.@Nullable SavedRequest last,
            LogFolder folder,
            Consumer<String> notes)
            throws IOException {
        this.stream = stream;
        this.state = state;
        this.last = last;
        this.folder = folder;
        this.notes = new FollowNotes(folder.path(), notes);
        file = new GrowingFile(folder, last == null ? null : last.progress(), this.notes);
    }

    /**
     * Returns the lines of the previous process's last request, as far as a file still has them. Send them under that request's number before the first {@link
     * #step}, and continue as another producer, because it is unknown if that number is used up.
     */
    public List<byte[]> inDoubt() throws IOException {
        return last == null ? List.of() : file.again(last.from(), last.end());
    }

    /** True until the first line of the log was read. */
    public boolean isAtBeginning() {
        return file.progress().current().offset() == 0
                && file.progress().earlier().isEmpty();
    }

    /** Sends the next lines. False if there are none at the moment. */
    public boolean step(Requests requests, int linesMax, int bytesMax, long nowNs) throws IOException {
        if (settled == null && isAtBeginning()) {
            settle(requests);
        }
        Progress before = file.progress();
        LogLines read = file.next(linesMax, bytesMax, nowNs);
        if (read == null) {
            settle(requests);
            return false;
        }
        save(requests, read.from(), read.to().offset());
        settled = null;
        try {
            requests.send(read.lines());
        } catch (TooLarge refused) {
            // Each request is saved, because a restart can check only the server's last few.
            file = new GrowingFile(folder, before, notes);
            return step(requests, Math.max(1, read.lines().size() / 2), bytesMax, nowNs);
        }
        return true;
    }

    /** Records that no request is in doubt. The server forgets a producer after a day, and would then store a repeated request again. */
    private void settle(Requests requests) throws IOException {
        Progress now = file.progress();
        if (settled == null
                || !settled.current().equals(now.current())
                || settled.strangers().size() != now.strangers().size()) {
            save(requests, now.current(), now.current().offset());
            settled = now;
        }
    }

    private void save(Requests requests, LogPosition from, long end) throws IOException {
        state.write(
                new FollowState.SavedRequest(stream, requests.producer(), requests.seq(), from, end, file.progress()));
    }
}
