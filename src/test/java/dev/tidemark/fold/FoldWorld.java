package dev.tidemark.fold;

import dev.tidemark.archive.ArchivePage;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.keeper.KeeperWorld;
import dev.tidemark.retention.Windows;
import dev.tidemark.stream.SafeMark;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A fold over one stream, its keeper, a fake live log and an archive in memory. */
final class FoldWorld {
    final KeeperWorld keeper;
    final FoldCycle cycle;
    private StreamFold fold;

    FoldWorld(Map<Setting, Long> chosen) {
        this(chosen, new Windows());
    }

    FoldWorld(Map<Setting, Long> chosen, TrimBounds bounds) {
        keeper = new KeeperWorld(chosen);
        cycle = new FoldCycle(keeper, keeper.liveLog, keeper.liveLog, bounds, SafeMark.NOT_NEEDED, keeper.clock);
        fold = new StreamFold(keeper.liveStream(), keeper.archive, new StreamFold.Lane() {});
    }

    /** A start after a kill: the fold knows nothing any more. */
    void killAndRestart(int unforcedKept) {
        keeper.killAndRestart(unforcedKept);
        restarted();
    }

    /** As {@link #killAndRestart}, with something that happens before the next start. */
    void killAndRestart(int unforcedKept, Runnable meanwhile) {
        keeper.killAndRestart(unforcedKept, meanwhile);
        restarted();
    }

    /** As {@link #killAndRestart}, and the machine stops with it. */
    void stopMachineAndRestart(int unforcedKept) {
        keeper.stopMachineAndRestart(unforcedKept);
        restarted();
    }

    private void restarted() {
        fold = new StreamFold(keeper.liveStream(), keeper.archive, new StreamFold.Lane() {});
        keeper.open();
    }

    StreamFold fold() {
        return fold;
    }

    Future<Position> run() {
        return cycle.run(fold);
    }

    void sealAndRun() {
        keeper.seal();
        KeeperWorld.succeeded(run());
    }

    /** Payloads in the archive up to W. */
    List<String> archived() {
        List<String> payloads = new ArrayList<>();
        Position after = Position.ZERO;
        boolean more = true;
        while (more) {
            ArchivePage page = keeper.archive.read(after, Position.MAX, 100, 1 << 20);
            Chunk events = page.events();
            payloads.addAll(KeeperWorld.payloads(List.of(events.slice())));
            more = page.more() && events.count() > 0;
            after = events.count() > 0 ? events.last() : after;
        }
        return payloads;
    }

    /** What storage has, each event once whichever side it is on, without what only this process's memory holds. */
    List<String> stored() {
        Map<String, Boolean> all = new LinkedHashMap<>();
        archived().forEach(payload -> all.put(payload, true));
        Position watermark = keeper.archive.watermark();
        keeper.liveLog.events(keeper.liveStream().stripe(0)).stream()
                .filter(event -> event.id().isAfter(watermark))
                .forEach(event -> all.put(KeeperWorld.text(event), true));
        return List.copyOf(all.keySet());
    }
}
