package dev.tidemark.simulation;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.backend.Backend;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.read.View;
import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** The clock is a year ahead for over a minute, with or without a kill. That removes nothing, and appends go on. */
record YearAhead(World world, Dice dice, Site site) {
    private static final long YEAR_MS = 365 * 86_400_000L;
    private static final List<String> LIMITS = List.of("event_max_age", "expire_after", "finish_after_idle");

    /** The clock stays ahead, as after a true pause. */
    void run(Runnable readOthers) throws IOException {
        for (String limit : LIMITS) {
            call(limit, backend -> backend.ingest().put(new StreamName(limit), Map.of(limit, "30d")));
            append(limit);
        }
        site.run(dice.nextInt(12_000));
        world.note("the clock jumps ahead");
        site.trouble(100_000);
        world.time.stepClock(YEAR_MS);
        if (site.plan.inCluster() || dice.oneIn(2)) {
            site.run(dice.nextInt(90_000));
            site.killAll();
            site.start();
        }
        site.run(100_000);
        world.count("jumps by a year");
        readOthers.run();
        for (String limit : LIMITS) {
            append(limit);
            StreamName name = new StreamName(limit);
            int events = Slice.count(call(limit, backend -> backend.reads().tail(name, 3, View.LIVE, 1 << 16))
                    .events());
            world.check(events == 2, "%s has %s of 2 events after a jump by a year", limit, events);
            var unused = call(limit, backend -> backend.ingest().delete(name));
        }
    }

    private void append(String stream) {
        call(stream, new ScriptedClient(world, site).appending(stream, "application/json", "1", ProducerHeaders.NONE));
    }

    @CanIgnoreReturnValue
    private <T> T call(String stream, Function<Backend, Future<T>> request) {
        Future<T> response = site.send(new StreamName(stream), "use " + stream, request);
        world.check(site.owner.await("a request", response), "%s refuses a request: %s", stream, response.cause());
        return response.result();
    }
}
