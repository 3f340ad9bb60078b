package dev.tidemark.simulation;

import dev.tidemark.event.id.Position;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.ingest.ProducerHeaders;
import io.vertx.core.Future;
import java.io.IOException;

/** The steps of scripts that join several faults to hide a loss. */
final class LossSteps {
    static final String AUTO = ShardScene.FOLDERS + " redis.replicas=auto";

    private LossSteps() {}

    static void begin(ShardScene s) throws IOException {
        s.archive("s", "one");
        s.run(15_000);
        s.site.trouble(3_600_000);
    }

    /** The event's position; null if it wasn't acknowledged. */
    static Position tryAppend(ShardScene s, Owner at, String stream) {
        Future<AppendResult> sent =
                s.site.sendVia(at, "append", s.appending(stream, "application/json", "0", ProducerHeaders.NONE));
        return at.await("an append", sent) ? sent.result().ids().get(0).position() : null;
    }

    /** Starts the next owner, or gives the living one time to repair Redis. */
    static void recover(ShardScene s, boolean isDead) throws IOException {
        if (isDead) {
            s.start();
        }
        s.run(15_000);
    }

    /**
     * True if an event is neither read nor in a gap.
     *
     * @param event null if it wasn't acknowledged
     */
    static boolean isSilent(ShardScene s, String stream, Position event) {
        ScriptedClient.Read read = s.has(stream) ? s.read(stream) : null;
        return event != null
                && (read == null || !(read.byId().containsKey(event) || History.liesIn(read.gaps(), event)));
    }

    /**
     * Pauses the owner, appends through another node, kills that one, and wakes the owner.
     *
     * @param isRejected true if a firewall rejects connections to the paused owner
     * @param forgets true if Redis then goes back to before the take-over
     * @return the result of {@link #tryAppend}
     */
    static Position sleepThroughATakeOver(ShardScene s, boolean isRejected, boolean hasTier, boolean forgets)
            throws IOException {
        Owner old = s.site.owner;
        Owner next = s.site.add();
        begin(s);
        old.machine.pause();
        if (isRejected) {
            s.world.links.close(old.machine);
        }
        s.world.time.run(400);
        Runnable older = s.world.saveRedis();
        s.world.failingRequestsPercent = hasTier ? 0 : 100;
        s.world.time.run(10_000);
        Position event = tryAppend(s, next, "s");
        s.site.kill(next, false);
        (forgets ? older : s.world.saveRedis()).run();
        old.machine.wake();
        s.world.time.run(10_000);
        s.world.failingRequestsPercent = 0;
        s.run(30_000);
        return event;
    }
}
