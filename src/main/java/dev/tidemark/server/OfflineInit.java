package dev.tidemark.server;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.cluster.init.ClusterInit;
import dev.tidemark.cluster.init.ClusterRestore;
import dev.tidemark.runtime.Clock;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationException;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StoreUrl;
import dev.tidemark.tier.backup.BackedUpLimits;
import dev.tidemark.tier.backup.LimitChoice;
import dev.tidemark.tier.backup.UndeletedView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/** Makes the tier of a cluster, before its first start, from that of a single server, or from a backup. */
public final class OfflineInit {
    private OfflineInit() {}

    /**
     * Copies a single server's tier once. Returns a summary and the next step, as lines for people. Blocking I/O.
     *
     * @param from a URL, or a directory
     * @throws ConfigurationException if the settings aren't a cluster's, or don't go with {@code from}
     * @throws IOException saying what to do
     */
    public static String run(
            Configuration cluster, String from, boolean acceptsLoss, boolean trustsStop, Consumer<String> progress)
            throws IOException {
        return copy(
                cluster,
                source("--from", from),
                acceptsLoss,
                trustsStop,
                (source, target, options, scratch) ->
                        text(new ClusterInit(source, target, options, scratch, progress).run(), options));
    }

    /** Restores a backup together with some deleted streams; see {@link UndeletedView#of}. */
    public static String restore(
            Configuration cluster,
            String backup,
            List<String> deleted,
            boolean acceptsLoss,
            LimitChoice limits,
            Consumer<String> progress)
            throws IOException {
        return copy(cluster, source("DIR", backup), acceptsLoss, true, (source, target, options, scratch) -> {
            ObjectStore chosen = withDeleted(source, deleted, progress);
            long nowMs = Clock.system().wallMs();
            limits.decide(BackedUpLimits.warnings(chosen, limits, cluster.streamDefaults(), nowMs), progress);
            ClusterRestore restore = new ClusterRestore(chosen, target, options, scratch, progress);
            restore.changeRecords(record -> limits.apply(record, nowMs));
            return done(restore.run(), options)
                    + "Next: start the nodes of '" + options.cluster()
                    + "' with an empty Redis. Readers get a gap where the backup ends.\n";
        });
    }

    private static ObjectStore withDeleted(ObjectStore backup, List<String> deleted, Consumer<String> notes)
            throws ClusterInit.Refused {
        try {
            return UndeletedView.of(backup, deleted, Clock.system().wallMs(), notes);
        } catch (IOException e) {
            throw new ClusterInit.Refused("the backup can't be restored: " + e.getMessage());
        }
    }

    private interface Copy {
        String run(ObjectStore source, ObjectStore target, ClusterInit.Options options, Path scratch)
                throws IOException;
    }

    private static String copy(
            Configuration cluster, StoreUrl source, boolean acceptsLoss, boolean trustsStop, Copy copy)
            throws IOException {
        if (!cluster.isNode()) {
            throw new ConfigurationException(
                    "cluster.name: isn't set; this command takes the settings of the cluster's nodes");
        }
        StoreUrl target = StoreUrl.parse(cluster.get(ConfigurationKey.TIER_URL));
        if (source.overlaps(target)) {
            throw new ConfigurationException("tier.url: " + target + " and " + source
                    + " are the same, or one lies in the other; the cluster needs a tier.url beside the server's");
        }
        ClusterInit.Options options = new ClusterInit.Options(
                source.normalized(),
                cluster.get(ConfigurationKey.CLUSTER_NAME),
                cluster.get(ConfigurationKey.CLUSTER_SHARDS),
                acceptsLoss,
                trustsStop);
        Path scratch = Files.createTempDirectory("tidemark-init");
        try {
            return copy.run(source.open(), target.open(), options, scratch);
        } catch (ClusterInit.Refused | LimitChoice.Missing e) {
            throw e;
        } catch (IOException e) {
            throw new IOException("the copy isn't finished, and another run goes on with it: " + e.getMessage(), e);
        } finally {
            Disk.deleteTree(scratch);
        }
    }

    private static StoreUrl source(String argument, String from) {
        try {
            return StoreUrl.parse(
                    from.matches("(s3|file):.*|\\w+://.*")
                            ? from
                            : Path.of(from).toUri().toString());
        } catch (IllegalArgumentException e) {
            throw new ConfigurationException(argument + ": " + e.getMessage());
        }
    }

    private static String done(ClusterInit.Outcome outcome, ClusterInit.Options options) {
        return outcome.streams() + (outcome.streams() == 1 ? " stream" : " streams") + " in "
                + options.shards() + " shards. Objects copied: " + outcome.copied() + " ("
                + (outcome.copiedBytes() + 1023) / 1024 + " KiB), removed as outdated: " + outcome.removed() + ".\n";
    }

    private static String text(ClusterInit.Outcome outcome, ClusterInit.Options options) {
        String start = "Next: start the nodes of '" + options.cluster()
                + "', with the streams.defaults that the server had. Don't start the server again.\n"
                + (options.trustsStop() ? "" : "The first node must be able to read " + options.source() + ".\n");
        return done(outcome, options)
                + switch (outcome.state()) {
                    case COPYING -> """
                            Not finished: the server still runs, or didn't stop cleanly. No node can start yet.
                            Next: stop the server with SIGTERM, and run this command again. If the server has ended already,
                            start it, let its acceptance windows pass, and stop it. If it is gone for good, add --accept-loss.
                            """;
                    case WHOLE -> "Finished: the copy has every event up to the server's clean stop.\n" + start;
                    case WITH_GAP ->
                        "Finished without a clean stop: the newest events and streams may be missing, and readers get a gap.\n"
                                + start;
                };
    }
}
