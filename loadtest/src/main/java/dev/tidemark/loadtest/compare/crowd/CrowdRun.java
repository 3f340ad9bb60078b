package dev.tidemark.loadtest.compare.crowd;

import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.CrowdOptions;
import dev.tidemark.loadtest.compare.report.Report;
import dev.tidemark.loadtest.compare.report.Side;
import dev.tidemark.loadtest.driver.Pages;
import dev.tidemark.loadtest.driver.RoomAppends;
import dev.tidemark.loadtest.driver.RoomProtocol;
import dev.tidemark.loadtest.system.BareServer;
import dev.tidemark.loadtest.system.NchanServer;
import dev.tidemark.loadtest.system.RedisServer;
import dev.tidemark.loadtest.system.RoomServer;
import dev.tidemark.loadtest.system.TidemarkRooms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;

/** A crowd of live pages in quiet rooms, beside an older build and Nchan. One side runs at a time. */
public final class CrowdRun {
    private interface Start {
        RoomServer start() throws IOException, InterruptedException;
    }

    /** @param word as in {@code --peers} */
    private record Peer(String word, String title, RoomProtocol protocol, Start start) {}

    private final CompareOptions options;
    private final CrowdOptions crowd;
    private final CrowdFigures figures = new CrowdFigures();
    private final StringBuilder notes = new StringBuilder();
    private final List<String> failures = new ArrayList<>();

    public CrowdRun(CompareOptions options) {
        this.options = options;
        crowd = options.crowd();
    }

    /** @throws IOException if a turn has failed, after the other turns and with their figures */
    public String run() throws IOException, InterruptedException {
        List<Peer> order = peers();
        for (int round = 1; round <= options.rounds(); round++) {
            for (Peer peer : order) {
                turn(peer, round);
            }
            Collections.reverse(order);
        }
        if (!failures.isEmpty()) {
            throw new IOException(figures.table() + "\nfailed: " + String.join("; ", failures));
        }
        return String.format(
                Locale.ROOT,
                "%,d pages in %,d rooms get %,d events/s. The load is measured for %d s after %d s of warm-up. Tidemark runs on"
                        + " Java %s, from its launcher. Each page got exactly its room's events. Rounds: %d.\n\n%s\n%s",
                Pages.PER_ROOM * crowd.rooms(),
                crowd.rooms(),
                crowd.rate(),
                options.times().seconds(),
                options.times().warmUpSeconds(),
                javaVersion(),
                options.rounds(),
                figures.table(),
                notes);
    }

    private String javaVersion() throws IOException {
        Path release = options.javaHome().resolve("release");
        return new Report(Files.exists(release) ? Files.readString(release) : "")
                .match("JAVA_VERSION=\"(.*)\"")
                .orElse("of an unknown version");
    }

    private List<Peer> peers() {
        List<Peer> peers = new ArrayList<>();
        for (String word : options.peers()) {
            String missing = switch (word) {
                case "nchan" -> NchanServer.missing();
                case "old" -> options.hasOld() ? "" : "no --old FILE";
                default -> "";
            };
            if (missing.isEmpty()) {
                peers.add(peer(word));
            } else {
                String note = "left out: " + word + ": " + missing;
                System.out.println(note);
                notes.append("- " + note + "\n");
            }
        }
        return peers;
    }

    private Peer peer(String word) {
        return switch (word) {
            case "nchan" ->
                new Peer(
                        word,
                        "Nchan",
                        RoomProtocol.NCHAN,
                        () -> new NchanServer(redis(), options.data(), Pages.PER_ROOM * crowd.rooms()));
            case "bare" ->
                new Peer(word, "bare server", RoomProtocol.BARE, () -> new BareServer(options.server(), redis()));
            case "old" -> build(word, Side.OLDER.title(), options.old());
            case "control" -> build(word, "Tidemark again (control)", options.jar());
            default -> build(word, Side.TIDEMARK.title(), options.jar());
        };
    }

    private RedisServer redis() throws IOException, InterruptedException {
        return RedisServer.start(options.jar(), options.data(), options.fsyncs().get(0));
    }

    private Peer build(String word, String title, Path jar) {
        return new Peer(word, title, RoomProtocol.TIDEMARK, () -> new TidemarkRooms(options.build(jar)));
    }

    private void turn(Peer peer, int round) throws InterruptedException {
        try (RoomServer server = peer.start.start();
                Pages pages = new Pages(peer.protocol, crowd.rooms())) {
            RoomAppends appends = new RoomAppends(peer.protocol, crowd.rooms(), options.payload());
            try {
                phases(peer, round, new CrowdTurn(options, peer.title, server, pages, appends));
            } catch (IOException e) {
                System.err.println(e.getMessage() + "\nthe last lines of the log:");
                System.err.println(server.logEnd());
                throw e;
            }
        } catch (IOException e) {
            failures.add(peer.title + ": " + e.getMessage());
        }
    }

    private void phases(Peer peer, int round, CrowdTurn turn) throws IOException, InterruptedException {
        turn.fill();
        for (String phase : crowd.phases()) {
            String plot = "crowd-" + peer.word + "-" + phase + "-" + round + ".svg";
            turn.run(phase, options.results().resolveSibling(plot)).forEach((measure, figure) -> {
                System.out.printf("    %s: %-32s %8s%n", phase, measure, CrowdFigures.shown(figure));
                figures.add(peer.title, phase, measure, figure);
            });
            if (phase.equals("load")) {
                notes.append("- ![Delays of " + peer.title + ", round " + round + "](" + plot + ")\n");
            }
        }
    }
}
