package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.settings.Setting;
import dev.tidemark.keeper.KeeperWorld;
import dev.tidemark.livelog.FakeLiveLog.Command;
import dev.tidemark.livelog.LiveLogException.Kind;
import dev.tidemark.livelog.NewEntries;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Retention in a live log of packs. */
class PackTrimTest {
    @Test
    void packsOfMoreThanAPageAreTrimmedAfterAStart() {
        FoldWorld world = new FoldWorld(Map.of(Setting.LIVE_MAX_EVENTS, 3_000L));
        KeeperWorld keeper = world.keeper;
        keeper.liveLog.packs.from(NewEntries.PACKED_MIN, NewEntries.PACK_BYTES);
        keeper.open();
        for (int i = 0; i < 6; i++) {
            KeeperWorld.succeeded(keeper.append(1_200));
        }
        keeper.liveLog.refuse(Kind.NOT_NOW, Command.TRIM);
        world.sealAndRun();
        keeper.liveLog.accept();
        world.killAndRestart(0);
        world.sealAndRun();
        assertEquals(3_600, keeper.live().size(), "the packs with the newest 3,000 events");
    }
}
