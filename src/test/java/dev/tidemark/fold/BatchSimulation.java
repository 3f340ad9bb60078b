package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.Producer;
import dev.tidemark.event.ProducerRequest;
import dev.tidemark.event.Seeds;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.keeper.KeeperWorld;
import dev.tidemark.livelog.FakeLiveLog.Command;
import dev.tidemark.livelog.LiveLogException.Kind;
import dev.tidemark.stream.Appends.Appended;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Producers send batches through one keeper, each batch until it is acknowledged. In the end the archive has each event once, under the id
 * that its producer was told, and nothing went to quarantine.
 *
 * <p>Fault model: Redis is full; answers are late or lost; bytes arrive after their connection is gone; the process is killed, and the next
 * one has other settings for packs and blocks. Redis and the archive lose nothing.
 */
final class BatchSimulation implements Simulation {
    final KeeperWorld keeper;

    private final Random random;
    private final FoldWorld world;
    private final SimulatedPacking packing;
    private final long windowMs;
    private final List<Writer> writers = List.of(new Writer("a"), new Writer("b"), new Writer("c"));
    private final Map<Position, String> acknowledged = new TreeMap<>();
    private final List<String> trace = new ArrayList<>();
    private int sent;

    BatchSimulation(long seed) {
        random = Seeds.random(seed);
        windowMs = random.nextInt(3) == 0 ? 200 : 0;
        world = new FoldWorld(Map.of(
                Setting.ACCEPTANCE_WINDOW, windowMs,
                Setting.LIVE_MAX_EVENTS, 1L + random.nextInt(30),
                Setting.CHUNK_MAX_EVENTS, 1L + random.nextInt(20),
                Setting.TAIL_CAPACITY, 1L + random.nextInt(20)));
        keeper = world.keeper;
        keeper.ask(ArchivedStripes::archived);
        packing = new SimulatedPacking(seed, keeper, trace::add);
        keeper.open();
    }

    private final class Writer {
        private final String id;
        private long seq;
        private List<NewEvent> batch = List.of();
        private @Nullable Future<Appended> answer;

        Writer(String id) {
            this.id = id;
        }

        /** Takes the answer, if it has come. False while a batch isn't acknowledged. */
        boolean isDone() {
            if (answer != null && answer.succeeded()) {
                for (int i = 0; i < batch.size(); i++) {
                    String name = new String(batch.get(i).payload(), StandardCharsets.UTF_8);
                    assertEquals(null, acknowledged.put(answer.result().ids().get(i), name), "an id is given twice");
                }
                batch = List.of();
                answer = null;
                seq++;
            }
            return batch.isEmpty();
        }

        void send() {
            if (isDone()) {
                batch = new ArrayList<>();
                String padding = packing.padding();
                for (int i = 1 + random.nextInt(8); i > 0; i--) {
                    byte[] name = (++sent + padding).getBytes(StandardCharsets.UTF_8);
                    batch.add(new NewEvent(name, ContentType.JSON, keeper.clock.wallMs() - random.nextInt(300), null));
                }
            }
            trace.add(id + " sends " + seq + ", " + batch.size() + " events");
            answer = keeper.append(batch, new ProducerRequest(new Producer(id, 0, seq), new BodyHash(1, seq), ""));
        }
    }

    @Override
    public List<String> trace() {
        return trace;
    }

    @Override
    public void run(int steps) {
        for (int i = 0; i < steps; i++) {
            step();
        }
        calm();
        for (Writer writer : writers) {
            if (!writer.isDone()) {
                writer.send();
            }
            keeper.pass(400);
            assertTrue(writer.isDone(), () -> writer.id + " is answered with " + writer.answer);
        }
        keeper.liveLog.arriveLate();
        keeper.pass(windowMs + 3_000);
        world.sealAndRun();
        assertEquals(shortened(List.copyOf(acknowledged.values())), shortened(world.archived()), "each event once");
        StripeId stripe = keeper.liveStream().stripe(0);
        assertEquals(List.of(), keeper.liveLog.quarantined(stripe));
    }

    private static List<String> shortened(List<String> names) {
        return names.stream().map(SimulatedPacking::shortened).toList();
    }

    private void step() {
        int step = random.nextInt(20);
        trace.add("step " + step);
        switch (step) {
            case 0 -> keeper.liveLog.holdReplies(Command.APPEND);
            case 1 -> keeper.liveLog.holdBytes(Command.APPEND);
            case 2 -> keeper.liveLog.refuseNext(Command.APPEND, Kind.OUT_OF_MEMORY, 1 + random.nextInt(3));
            case 3 -> keeper.liveLog.dropConnections();
            case 4 -> keeper.liveLog.arriveLate();
            case 5 -> calm();
            case 6, 7 -> keeper.pass(random.nextInt(400));
            case 8, 9 -> fold();
            case 10 -> kill();
            default -> writers.get(random.nextInt(writers.size())).send();
        }
    }

    private void fold() {
        if (random.nextBoolean()) {
            keeper.seal();
        }
        KeeperWorld.succeeded(world.run());
    }

    private void kill() {
        packing.started();
        world.killAndRestart(0);
    }

    private void calm() {
        keeper.liveLog.accept();
        keeper.liveLog.arrive();
        keeper.liveLog.deliver();
        keeper.pass(800);
    }
}
