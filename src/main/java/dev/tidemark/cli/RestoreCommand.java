package dev.tidemark.cli;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.server.OfflineRestore;
import dev.tidemark.server.config.ConfigurationException;
import dev.tidemark.server.config.ConfigurationLoader;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StoreUrl;
import dev.tidemark.tier.backup.BackedUpLimits;
import dev.tidemark.tier.backup.BackupCheck;
import dev.tidemark.tier.backup.LimitChoice;
import dev.tidemark.tier.backup.Restore;
import dev.tidemark.tier.backup.UndeletedView;
import dev.tidemark.tier.backup.UnfinishedRunFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code restore DIR --data NEWDIR}: makes the data directory of a server from a backup. */
@Command(
        name = "restore",
        description = {
            "Make the data directory of a new server from a backup.",
            "Then start the server there. Readers get a gap for the time since the backup, unless you accept the loss."
        })
final class RestoreCommand implements Callable<Integer> {
    private final Terminal terminal;

    @Parameters(
            index = "0",
            paramLabel = "DIR",
            description = "Directory of the backup, or the tier.url of a server.",
            converter = StoreOption.class)
    private String backup = "";

    @Option(
            names = "--data",
            required = true,
            paramLabel = "DIR",
            description = "The new data directory, which must be empty.",
            converter = PathOption.class)
    private Path data = Path.of("");

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "Configuration of the new server, whose streams.defaults count as limits.",
            converter = PathOption.class)
    private @Nullable Path config;

    @Option(
            names = "--with-deleted",
            paramLabel = "NAME",
            description = "Also restore this deleted stream, with its groups. May be repeated.")
    private List<String> withDeleted = new ArrayList<>();

    @Option(
            names = "--accept-loss",
            description = "Mark no gap where the backup ends: nothing was appended since, or the loss is settled."
                    + " Also restores from a damaged shared queue.")
    private boolean acceptsLoss;

    @Mixin
    private LimitOptions limits = new LimitOptions();

    private int streams;
    private boolean hasQueue;

    /** The streams with damage in their events or in their journal. */
    private final Set<StreamName> damagedStreams = new HashSet<>();

    private int damaged;

    /** Members of spread streams that were left out, and streams that the last run of the backup has missed. */
    private int missing;

    RestoreCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        StreamSettings defaults = defaults();
        long expired;
        try {
            ObjectStore store =
                    UndeletedView.of(StoreUrl.store(backup), withDeleted, System.currentTimeMillis(), terminal::note);
            OfflineRestore.Outcome outcome = restore(store, defaults);
            if (acceptsLoss) {
                OfflineRestore.renewLifetimes(data, System.currentTimeMillis());
            }
            outcome.leftOut().forEach(terminal::note);
            missing = outcome.leftOut().size();
            UnfinishedRunFile.read(store).ifPresent(unfinished -> {
                terminal.note(unfinished.warning());
                missing += unfinished.missing().size();
            });
            if (new BackupCheck(store).isOfShard()) {
                terminal.note("this is one shard of a cluster; the streams of the others aren't restored");
            }
            if (hasQueue) {
                terminal.print("streams in the shared queue: " + OfflineRestore.young(data) + "\n");
                if (streams > 0) {
                    terminal.note("a stream's line counts only its folder; newer events may be in the shared queue");
                }
            }
            outcome.findings().forEach(terminal::note);
            damaged = damagedStreams.size() + outcome.findings().size();
            expired = OfflineRestore.expired(data, System.currentTimeMillis());
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        } catch (ConfigurationException e) {
            throw CommandFailure.usage("--data: " + e.getMessage());
        } catch (LimitChoice.Missing e) {
            throw CommandFailure.refused(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw CommandFailure.refused("the backup in " + backup + " can't be restored: " + e.getMessage());
        }
        terminal.print(streams + (streams == 1 ? " stream" : " streams") + (hasQueue ? " and the shared queue" : "")
                + " restored"
                + (damaged == 0 ? "" : ", " + damaged + " with damage")
                + (missing == 0 ? "" : ", " + missing + " left out")
                + (expired == 0 ? "" : "; " + expired + " will expire at the first start") + "\n");
        terminal.flush();
        if (!acceptsLoss) {
            terminal.note(
                    "readers get a gap where the backup ends; Redis clients that only repeat a failed read need resp.on_gap: once");
        }
        return damaged + missing == 0 ? CommandLine.ExitCode.OK : CommandFailure.REFUSED;
    }

    private StreamSettings defaults() {
        try {
            return ConfigurationLoader.streamDefaults(config, System.getenv());
        } catch (ConfigurationException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }

    /** Writes the data directory, unless limits would remove events that the user hasn't given up. */
    private OfflineRestore.Outcome restore(ObjectStore store, StreamSettings defaults) throws IOException {
        LimitChoice choice = limits.choice();
        OfflineRestore.mustBeEmpty(data);
        List<String> expected = BackedUpLimits.warnings(store, choice, defaults, System.currentTimeMillis());
        choice.decide(expected, terminal::note);
        boolean isNew = Files.notExists(data);
        OfflineRestore.Outcome outcome = OfflineRestore.run(
                store,
                data,
                new OfflineRestore.Options(
                        acceptsLoss, choice.dropsAge(), choice.dropsSize(), OfflineRestore.Fleet.of(defaults)),
                this::report,
                terminal::note);
        try {
            // Events take more bytes on disk than in a backup, so a size limit may show its effect only now.
            choice.decide(OfflineRestore.pruned(data, defaults, System.currentTimeMillis()), terminal::note);
        } catch (LimitChoice.Missing e) {
            OfflineRestore.discard(data, isNew);
            throw e;
        }
        return outcome;
    }

    private void report(Restore.Restored stream) {
        StreamName name = stream.stream().name();
        streams += name.isHidden() ? 0 : 1;
        hasQueue |= name.isShared();
        if (!stream.damage().isEmpty() || stream.lost() != 0) {
            damagedStreams.add(name.owner());
        }
        stream.damage().forEach(terminal::note);
        if (name.isShared() && !stream.damage().isEmpty()) {
            terminal.note(
                    "young streams may be missing, or as they were earlier: repeat their last erasures and deletions");
        }
        String last = stream.stream().generation().idText(stream.last());
        terminal.print(name + ": " + stream.events() + (name.isHidden() ? " records" : " events")
                + (stream.last().equals(Position.ZERO) ? "" : ", up to " + last)
                + (stream.lost() == 0 ? "" : "; " + stream.lost() + " are missing in the backup") + "\n");
    }
}
