package dev.tidemark.tier.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.tier.S3Server;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Backups run one after another beside {@link BusyClients}. No command raises an alarm, on the backup or on the tier, and each restore
 * satisfies the {@link BusyModel}. {@code -Dtidemark.seconds=600} runs each test for so long.
 */
@Nightly
class BusyBackupsIT {
    private static final int RUNS_MIN = 3;
    private static final long SECONDS = Long.getLong("tidemark.seconds", 0);

    private final Map<String, String> settings = new HashMap<>(Map.of(
            "TIDEMARK_STREAMS_AUTO_CREATE", "false",
            "TIDEMARK_ERASE_WITHIN", "4s",
            "TIDEMARK_FOLD_MAX_LAG", "1s",
            "TIDEMARK_ARCHIVE_YOUNG_BYTES", "8KiB",
            "TIDEMARK_MEMORY_IDLE_AFTER", "1s",
            "TIDEMARK_TIER_MAX_LAG", "1s",
            "TIDEMARK_TIER_UPLOADS_PER_MINUTE", "1200"));

    private final BusyModel model = new BusyModel();
    private final List<String> findings = new ArrayList<>();
    private int runs;
    private long missing;
    private long resurrected;

    @TempDir
    Path dir;

    @Test
    void ofAServer() throws Exception {
        String tier = dir.resolve("tier").toUri().toString();
        settings.put("TIDEMARK_TIER_URL", tier);
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"), settings)) {
            run(server.api(), false, tier);
            server.assertCleanLog();
        }
    }

    @Test
    void ofAServerWithABucket() throws Exception {
        try (S3Server s3 = S3Server.start()) {
            settings.put("TIDEMARK_TIER_URL", s3.url("busy"));
            settings.putAll(S3Server.LOGIN);
            try (ServerProcess server = ServerProcess.start(dir.resolve("data"), settings)) {
                run(server.api(), false, s3.url("busy"));
                server.assertCleanLog();
            }
        }
    }

    @Test
    void ofACluster() throws Exception {
        try (LocalCluster cluster = LocalCluster.of(dir.resolve("cluster"), 2).with(settings)) {
            ServerProcess node = cluster.start(1).get(0);
            run(cluster.api(), true, cluster.tier().toString());
            node.assertCleanLog();
        }
    }

    private void run(Api api, boolean inCluster, String tier) throws Exception {
        String backup = dir.resolve("backup").toString();
        long beganNs = System.nanoTime();
        try (BusyClients clients = new BusyClients(api, model, inCluster)) {
            while (runs < RUNS_MIN || (System.nanoTime() - beganNs) / 1_000_000_000 < SECONDS) {
                runs++;
                long began = model.now();
                clients.isBackingUp = true;
                command("backup", backup, "--url", api.url());
                clients.isBackingUp = false;
                clients.backedUp = began;
                BusyModel.Run run = new BusyModel.Run(began, model.now());
                command("verify", "--backup", backup);
                judgeRestore(backup, run, false);
                judgeRestore(backup, run, true);
                command("verify", "--backup", tier);
                checkRestoreOf(inCluster ? tier + "/shard-" + runs % 2 : tier, inCluster);
                clients.check();
            }
        }
        String summary = "%d runs, %d events, %d erasures, %d deletions: %d missing, %d resurrected, %d findings"
                .formatted(
                        runs,
                        model.events.get(),
                        model.erasures.get(),
                        model.deletions.get(),
                        missing,
                        resurrected,
                        findings.size());
        System.out.println(summary);
        assertEquals(List.of(), findings, summary);
        assertTrue(model.erasures.get() > 0 && model.deletions.get() > 0, summary);
    }

    private void judgeRestore(String backup, BusyModel.Run run, boolean acceptsLoss) throws Exception {
        Path data = dir.resolve("restored");
        List<String> words = new ArrayList<>(List.of("restore", backup, "--data", data.toString(), "--prune"));
        if (acceptsLoss) {
            words.add("--accept-loss");
        }
        command(words.toArray(String[]::new));
        try (ServerProcess restored = ServerProcess.start(data)) {
            BusyModel.Verdict verdict = model.judge(restored.api(), run, acceptsLoss);
            missing += verdict.missing;
            resurrected += verdict.resurrected;
            verdict.findings.forEach(what -> found((acceptsLoss ? "with --accept-loss, " : "") + what));
            restored.troubles().forEach(this::found);
        }
        Disk.deleteTree(data);
    }

    /** A shard has only parts of spread streams, so its restore leaves these out, and exits with 1. */
    private void checkRestoreOf(String tier, boolean isShard) throws Exception {
        Path data = dir.resolve("from-tier");
        Command restore = execute("restore", tier, "--data", data.toString(), "--prune");
        boolean lacksOnlyMembers = isShard
                && restore.lines().stream().anyMatch(line -> line.matches("[^,]* restored, \\d+ left out(;.*)?"));
        if (restore.exit() != 0 && !lacksOnlyMembers) {
            found("restore " + tier + ": " + alarms(restore));
        }
        Disk.deleteTree(data);
    }

    private void command(String... words) throws Exception {
        Command command = execute(words);
        if (command.exit() != 0) {
            found(String.join(" ", words) + ": " + alarms(command));
        }
    }

    /** A bucket's login needs a process of its own. */
    private static Command execute(String... words) throws IOException, InterruptedException {
        if (List.of(words).stream().noneMatch(word -> word.startsWith("s3:"))) {
            return Command.run(List.of(words));
        }
        ProcessBuilder builder = new ProcessBuilder(Command.command(List.of(words))).redirectErrorStream(true);
        builder.environment().putAll(S3Server.LOGIN);
        Process process = builder.start();
        byte[] out = process.getInputStream().readAllBytes();
        return new Command(process.waitFor(), out, "");
    }

    /** The output without the lines about intact and deleted streams. */
    private static String alarms(Command command) {
        return (command.err() + new String(command.out(), StandardCharsets.UTF_8))
                .lines()
                .filter(line -> !line.matches(
                        ".*(: good, | up to [^;]*$|: 0 events$| deleted (during|since)|--with-deleted).*"))
                .collect(Collectors.joining("\n"));
    }

    private void found(String what) {
        findings.add("run " + runs + ": " + what);
        System.out.println("FOUND in run " + runs + ": " + what);
    }
}
