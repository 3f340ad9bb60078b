package dev.tidemark.shard;

import dev.tidemark.archive.Archive;
import dev.tidemark.livelog.LiveLog;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The settings that decide where a shard writes events as blocks: in the archive, and in Redis.
 *
 * @param inArchive {@code archive.blocks}
 * @param pack {@code redis.pack}: {@code auto}, {@code on} or {@code off}
 * @param ownRedis true if the server has started its Redis, which no other program knows
 */
public record BlockSettings(boolean inArchive, String pack, boolean ownRedis) {
    private static final Logger LOG = LoggerFactory.getLogger(BlockSettings.class);
    /** True once the advice to turn packs on was logged. A process logs it once, however many shards it has. */
    private static final AtomicBoolean ADVISED = new AtomicBoolean();

    /**
     * Connects the archives and the live log to the gate, as far as the settings allow blocks.
     *
     * @param hasBegun true if the data has that format already. The gate is then opened now, and not by the first batch
     */
    void apply(BlockGate gate, boolean hasBegun, Archive archive, LiveLog liveLog) {
        if (!inArchive) {
            return;
        }
        archive.writeBlocksWhen(gate::isOpenSoon);
        // Under `auto`, only the server's own Redis gets packs, because other programs may read an external one. There,
        // advise() only logs a hint, and refuses.
        if (pack.equals("on") || (pack.equals("auto") && ownRedis)) {
            liveLog.packWhen(gate::isOpen);
        } else if (pack.equals("auto")) {
            liveLog.packWhen(BlockSettings::advise);
        }
        // A batch that is too long for one entry per event is packed under `auto` in an external Redis too.
        if (!pack.equals("off")) {
            liveLog.packLongWhen(gate::isOpen);
        }
        if (hasBegun) {
            // The first call begins to open the gate.
            var unused = gate.isOpen();
        }
    }

    private static boolean advise() {
        if (!ADVISED.get() && ADVISED.compareAndSet(false, true)) {
            LOG.info(
                    "batches take an entry for each event in this Redis, so that other programs can read them there. If none"
                            + " does, redis.pack: on makes batches several times as fast, and saves most of Redis's memory");
        }
        return false;
    }
}
