package dev.tidemark.shard;

import dev.tidemark.archive.Archive;
import dev.tidemark.livelog.LiveLog;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The places where a shard writes blocks of events.
 *
 * @param inArchive {@code archive.blocks}
 * @param pack {@code redis.pack}: {@code auto}, {@code on} or {@code off}
 * @param ownRedis true if the server has started its Redis, which no other program knows
 */
public record BlockUse(boolean inArchive, String pack, boolean ownRedis) {
    private static final Logger LOG = LoggerFactory.getLogger(BlockUse.class);
    /** The advice is given once in a process, however many shards it has. */
    private static final AtomicBoolean ADVISED = new AtomicBoolean();

    /**
     * Tells the archives and the live log when they may write blocks.
     *
     * @param hasBegun true if the data has that format already, so that the first batch needn't ask
     */
    void apply(BlockGate gate, boolean hasBegun, Archive archive, LiveLog liveLog) {
        if (!inArchive) {
            return;
        }
        archive.writeBlocksWhen(gate::isOpenSoon);
        if (pack.equals("on") || (pack.equals("auto") && ownRedis)) {
            liveLog.packWhen(gate::isOpen);
        } else if (pack.equals("auto")) {
            liveLog.packWhen(BlockUse::advise);
        }
        if (!pack.equals("off")) {
            liveLog.packLongWhen(gate::isOpen);
        }
        if (hasBegun) {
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
