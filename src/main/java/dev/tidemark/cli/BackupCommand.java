package dev.tidemark.cli;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.ServerOptions;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.tier.BatchedStore;
import dev.tidemark.tier.DirectoryStore;
import dev.tidemark.tier.backup.BackupJob;
import dev.tidemark.tier.backup.BackupSource;
import dev.tidemark.tier.backup.LastRunFile;
import dev.tidemark.tier.backup.UnfinishedRunFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code backup DIR}: copies what is new in all streams of a running server into a directory. */
@Command(
        name = "backup",
        description = {
            "Back up all streams of a running server into a directory, such as one on another disk.",
            "Later runs copy only new events. 'tidemark restore' makes a data directory of it."
        })
final class BackupCommand implements Callable<Integer>, BackupJob.Listener {
    private final Terminal terminal;

    @Mixin
    private ServerOptions server = new ServerOptions();

    @Parameters(
            index = "0",
            paramLabel = "DIR",
            description = "Directory of the backup; made if it is missing.",
            converter = PathOption.class)
    private Path directory = Path.of("");

    /** The server's last hint; empty if there was none. */
    private volatile String hint = "";

    private record Outcome(int streams, long bytes, int failures) {}

    BackupCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        Outcome run = server.askWithHints(text -> hint = text, this::run);
        terminal.clearProgress();
        terminal.print(run.streams + (run.streams == 1 ? " stream" : " streams") + ": " + megabytes(run.bytes) + " new"
                + (run.failures == 0 ? "" : "; " + run.failures + " not complete") + "\n");
        terminal.flush();
        return run.failures == 0 ? CommandLine.ExitCode.OK : CommandFailure.REFUSED;
    }

    @SuppressWarnings("try") // the lock is only held
    private Outcome run(TidemarkClient client) {
        HttpBackupSource source = new HttpBackupSource(client);
        DirectoryStore store = new DirectoryStore(directory);
        Runnable waits = () -> terminal.note("another backup into " + directory + " is running; waiting for its end");
        try (Closeable unused = store.lock("backup.lock", waits)) {
            if (UnfinishedRunFile.isIn(store)) {
                store.removeUnfinished("");
            }
            // The list must be newer than the last run, or that run's new streams would count as deleted.
            List<BackupSource.Listed> streams = source.streams();
            String unlisted = hint;
            BackupJob job = new BackupJob(source, new BatchedStore(directory), this);
            try {
                job.run(streams);
            } finally {
                if (source.lastRunMs().get() >= 0) {
                    LastRunFile.write(store, source.lastRunMs().get());
                }
            }
            if (!unlisted.isEmpty()) {
                terminal.note(unlisted);
            }
            // The job has counted an unlisted stream itself if an earlier run has copied that.
            return new Outcome(job.streams(), job.bytesStored(), Math.max(job.failures(), unlisted.isEmpty() ? 0 : 1));
        } catch (BackupSource.Unreachable e) {
            throw e.failure();
        } catch (IOException e) {
            throw CommandFailure.refused("the backup in " + directory + " can't be used: " + e.getMessage());
        }
    }

    @Override
    public void copying(StreamName name, long bytes) {
        terminal.progress(() -> "backing up " + name + ", " + megabytes(bytes));
    }

    @Override
    public void copied(StreamId stream, Position through, long bytes) {
        terminal.clearProgress();
        terminal.print(
                stream.name() + ": up to " + stream.generation().idText(through) + ", " + megabytes(bytes) + "\n");
    }

    @Override
    public void note(String text) {
        terminal.note(text);
    }

    @Override
    public void warn(String text) {
        terminal.note(text);
    }

    private static String megabytes(long bytes) {
        long tenths = Math.round(bytes / 1e5);
        return tenths / 10 + "." + tenths % 10 + " MB";
    }
}
