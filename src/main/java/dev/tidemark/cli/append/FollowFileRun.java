package dev.tidemark.cli.append;

import dev.tidemark.cli.events.StopSignal;
import dev.tidemark.cli.input.TextInput;
import dev.tidemark.cli.logs.FollowState;
import dev.tidemark.cli.logs.Follower;
import dev.tidemark.cli.logs.LogFile;
import dev.tidemark.cli.logs.LogFolder;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.event.text.OtherFormat;
import dev.tidemark.runtime.Clock;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Runs a {@link Follower} until the process is stopped: {@code append --follow-file}. Not thread-safe. */
final class FollowFileRun {
    private static final int LINES_MAX = 1_000;
    /** Leaves room in a request for lines that become text. */
    private static final int BYTES_MAX = 512 << 10;

    private static final long POLL_MS = 200;
    /** Time for which a server remembers the requests of a producer. */
    private static final long REMEMBERED_MS = 24 * 3_600_000L;

    private final TidemarkClient.Builder server;
    private final String stream;
    private final LineRules rules;
    private final Retry retry;
    private final Terminal terminal;
    private final Path path;
    private final Path statePath;
    private long line;

    /**
     * @param path the file to follow; may be missing
     * @param statePath the file that stores the position
     */
    FollowFileRun(
            TidemarkClient.Builder server,
            String stream,
            LineRules rules,
            Retry retry,
            Terminal terminal,
            Path path,
            Path statePath) {
        this.server = server;
        this.stream = stream;
        this.rules = rules;
        this.retry = retry;
        this.terminal = terminal;
        this.path = path;
        this.statePath = statePath;
    }

    /** Runs until the process is stopped, or until the server refuses for good. */
    void run() {
        checkStatePath();
        try (FollowState state = new FollowState(statePath)) {
            FollowState.SavedRequest last = state.read();
            if (last != null && !last.stream().equals(stream)) {
                throw CommandFailure.usage(
                        statePath + " belongs to the stream '" + last.stream() + "'; name another file with --state");
            }
            terminal.note(
                    Files.exists(path)
                            ? "following " + path + "; the place reached is kept in " + statePath
                            : "there is no file " + path + " yet; waiting for it");
            follow(state, last);
        } catch (OutOfMemoryError e) {
            throw CommandFailure.refused("can't follow " + path + ": "
                    + TextInput.exceedsHeap("a line", e).getMessage());
        } catch (IOException e) {
            throw CommandFailure.refused("can't follow " + path + ": " + e);
        }
    }

    /** Refuses to write the state into the log, or where the state would be read as a part of the log. */
    private void checkStatePath() {
        try (LogFolder folder = new LogFolder(path)) {
            if (folder.wouldRead(statePath)) {
                throw CommandFailure.usage("--state: " + statePath + " is the log, or has the name of a rotated one;"
                        + " a name that ends in .tidemark is always good");
            }
        } catch (IOException e) {
            throw CommandFailure.refused("can't follow " + path + ": " + e);
        }
    }

    private void follow(FollowState state, FollowState.@Nullable SavedRequest last) throws IOException {
        try (LogFolder folder = new LogFolder(path)) {
            Follower follower = new Follower(stream, state, last, folder, terminal::note);
            Requests requests = new Requests("tidemark-follow-" + UUID.randomUUID(), 0);
            List<byte[]> inDoubt = follower.inDoubt();
            if (last != null && !inDoubt.isEmpty()) {
                noteAge();
                Requests again = new Requests(last.producer(), last.seq());
                again.run.repeating(true);
                new StopSignal(again.run, null, terminal).during(() -> again.send(inDoubt));
                requests.run.countOnFrom(again.run);
            }
            new StopSignal(requests.run, null, terminal).during(() -> {
                while (true) {
                    if (follower.isAtBeginning()) {
                        checkFormat();
                    }
                    int bytesMax = Math.min(BYTES_MAX, requests.run.lineBytesMax());
                    if (!follower.step(requests, LINES_MAX, bytesMax, System.nanoTime())) {
                        Terminal.pause(POLL_MS);
                    }
                }
            });
        }
    }

    private void noteAge() throws IOException {
        long ageMs =
                Clock.system().wallMs() - Files.getLastModifiedTime(statePath).toMillis();
        if (ageMs > REMEMBERED_MS) {
            terminal.note("the last request before the stop is sent again. The server remembers a request for a day, so"
                    + " up to " + LINES_MAX + " lines may be stored twice");
        }
    }

    /** Refuses a file that has no lines of text. */
    private void checkFormat() throws IOException {
        if (Files.exists(path) && !Files.isRegularFile(path)) {
            throw CommandFailure.usage(path + " is no regular file; read a pipe without --follow-file");
        }
        try (InputStream file = Files.newInputStream(path)) {
            byte[] head = file.readNBytes(LogFile.MARK_BYTES);
            String other = OtherFormat.binary(head, head.length);
            if (other != null) {
                throw CommandFailure.refused("can't follow " + path + ": " + other);
            }
        } catch (NoSuchFileException | AccessDeniedException e) {
            // The follower waits for the file.
        }
    }

    /** The requests of one producer. Lines are numbered through all producers of the process. */
    private final class Requests implements Follower.Requests {
        private final String producer;
        private final AppendRun run;

        Requests(String producer, long seq) {
            this.producer = producer;
            run = new AppendRun(server, client -> client.producer(stream, producer, 0, seq), rules, retry, terminal);
            run.keepBatches();
        }

        @Override
        public String producer() {
            return producer;
        }

        @Override
        public long seq() {
            return run.seq();
        }

        @Override
        public void send(List<byte[]> lines) {
            run.beginChunk();
            long number = line;
            for (byte[] bytes : lines) {
                run.take(++number, bytes);
            }
            run.sendLines();
            line = number;
        }
    }
}
