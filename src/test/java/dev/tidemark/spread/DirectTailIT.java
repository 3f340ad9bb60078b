package dev.tidemark.spread;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.cli.FakeServer;
import dev.tidemark.cli.FakeServer.Answer;
import dev.tidemark.client.Tail;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.event.Event;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.http.MemberRoutes;
import dev.tidemark.http.json.EventWriter;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Seam;
import dev.tidemark.read.StreamState;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.View;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.remote.Shards;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.spread.merge.SpreadTail;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The Java client makes the same tail of the members' answers as the server's merge, byte for byte. */
class DirectTailIT {
    private static final int SHARDS = 64;
    private static final int SPAN_MS = 12;

    @Test
    void theClientChoosesAndMarksAsTheServerDoes() {
        Set<String> kinds = new HashSet<>();
        try (FakeServer node = new FakeServer()) {
            TidemarkClient client = TidemarkClient.at(node.url());
            for (int seed = 0; seed < 600; seed++) {
                Members members = new Members(seed);
                node.answer(request -> Answer.json(200, members.answer(URI.create(request.uri()), node.url())));
                TailAnswer merged = members.merged();
                Tail direct = client.tail(members.spread.name().value(), members.n);

                String events = direct.events().stream()
                        .map(event -> new String(event.json(), StandardCharsets.UTF_8))
                        .collect(Collectors.joining(","));
                assertEquals(json(merged.events()), events, "seed " + seed);
                assertEquals(merged.cursor().toString(), direct.cursor(), "seed " + seed);
                assertEquals(merged.complete(), direct.complete(), "seed " + seed);
                assertEquals(
                        Objects.requireNonNull(merged.seam()).missingMembers(),
                        direct.missingMembers(),
                        "seed " + seed);
                kinds.add(direct.complete() + " " + direct.missingMembers().isEmpty() + " "
                        + direct.cursor().charAt(0));
            }
        }
        assertTrue(kinds.size() >= 5, kinds::toString);
    }

    private static String json(List<Slice> events) {
        JsonOut json = new JsonOut(256);
        EventWriter.array(events, json);
        return json.toString();
    }

    /**
     * @param fetched the events that the second phase finds; some may be gone by then
     * @param silentFrom the phase from which on the member doesn't answer
     */
    private record Member(MemberCalls.Keys keys, Slice fetched, int silentFrom) {
        List<Slice> between(Position first, Position last) {
            Slice found = fetched.after(first.previous()).through(last);
            return found.isEmpty() ? List.of() : List.of(found);
        }
    }

    /** Members with random events, states and faults. They answer the server's calls and the client's requests. */
    private static final class Members implements Shards {
        final Spread spread;
        final int n;
        private final Random random;
        private final long bytesMax;
        private final List<Member> members = new ArrayList<>();

        Members(int seed) {
            random = new Random(seed * 7_919L);
            StreamId id = new StreamId(new StreamName("s" + seed), Generation.random(random));
            spread = new Spread(id, random.nextInt(20) == 0 ? SHARDS : 2 + random.nextInt(4), false);
            n = random.nextInt(14);
            bytesMax = random.nextInt(6) == 0 ? 200 + random.nextInt(1_500) : 1 << 20;
            boolean faults = random.nextBoolean();
            IntStream.range(0, spread.members()).forEach(member -> members.add(member(member, faults)));
        }

        private static Position at(int ms, int member, int sequence) {
            return new Position(EventId.EPOCH_MS + 1_000 + ms, (long) member << EventId.SEQUENCE_BITS | sequence);
        }

        private Position anywhere() {
            return at(random.nextInt(SPAN_MS), random.nextInt(spread.members()), random.nextInt(2));
        }

        private Position seldom(Position position) {
            return random.nextInt(8) == 0 ? position : Position.ZERO;
        }

        private Member member(int number, boolean faults) {
            ChunkBuilder all = new ChunkBuilder(spread.generation(), number);
            ChunkBuilder kept = new ChunkBuilder(spread.generation(), number);
            for (int ms = random.nextInt(4); ms < SPAN_MS; ms += 1 + random.nextInt(6)) {
                Position id = at(ms, number, random.nextInt(2));
                String type = random.nextBoolean() ? "application/json" : "text/plain";
                byte[] payload = ("[\"ü\",\n" + ms + "]").getBytes(StandardCharsets.UTF_8);
                Event event = new Event(id, id, all.count() + 1, Event.NO_TIME, false, type, null, payload);
                all.add(event);
                if (!faults || random.nextInt(12) > 0) {
                    kept.add(event);
                }
            }
            List<Integer> newest = IntStream.range(Math.max(0, all.count() - n), all.count())
                    .boxed()
                    .toList();
            Position tail = all.view().last();
            Position before = random.nextInt(4) == 0 ? all.view().first() : tail;
            Position frontier = random.nextBoolean() ? at(SPAN_MS, 0, 0) : Position.max(before, anywhere());
            Seam seam = new Seam(
                    all.view().first(),
                    Position.ZERO,
                    all.view().first(),
                    frontier,
                    before,
                    0,
                    0,
                    0,
                    0,
                    0,
                    0,
                    0,
                    Seam.UNKNOWN.lastFold(),
                    0,
                    List.of(),
                    spread.generation(),
                    List.of(),
                    null,
                    null);
            MemberCalls.Keys keys = new MemberCalls.Keys(
                    newest.stream().map(all.view()::position).toList(),
                    newest.stream().map(all.view()::jsonLength).toList(),
                    seldom(random.nextInt(4) == 0 ? Position.MAX : anywhere()),
                    new Cursor(spread.generation(), tail),
                    new MemberCalls.MemberState(
                            new StreamState(seam, before, seldom(anywhere()), true, true),
                            random.nextBoolean() ? anywhere() : Position.ZERO,
                            0,
                            0));
            return new Member(keys, kept.view().slice(), faults ? 1 + random.nextInt(8) : 3);
        }

        // ---- the server's side

        TailAnswer merged() {
            CallerContext callers = new CallerContext() {
                @Override
                public <T> Promise<T> promise() {
                    return Promise.promise();
                }
            };
            SpreadPorts ports = new SpreadPorts(
                    this,
                    () -> {
                        throw new AssertionError("all answers come at once");
                    },
                    callers,
                    FakeClock.atStart(),
                    5_000,
                    5_000,
                    ClientMemory.unlimited());
            return new SpreadTail(new SpreadStream(spread, ports, () -> {}), n, View.LIVE, bytesMax, 5_000)
                    .read()
                    .await();
        }

        @Override
        public int count() {
            return SHARDS;
        }

        @Override
        public <T> T at(int shard, Class<T> calls) {
            Member member = members.get(Math.floorMod(shard - Shards.home(spread.name(), SHARDS), SHARDS));
            int phase = calls == MemberCalls.class ? 1 : 2;
            return calls.cast(Proxy.newProxyInstance(
                    calls.getClassLoader(),
                    new Class<?>[] {calls},
                    (proxy, method, arguments) -> member.silentFrom <= phase
                            ? Future.failedFuture(Problem.unavailable(Problem.Stored.NO, "away"))
                            : Future.succeededFuture(
                                    phase == 1 ? member.keys : page(member, (ReadRequest) arguments[1]))));
        }

        private ShardReads.Page page(Member member, ReadRequest request) {
            ReadRequest.Bounds bounds = request.bounds(spread.generation());
            List<Slice> events = member.between(bounds.after().position().next(), bounds.through());
            return new ShardReads.Page(
                    new ReadPage(events, List.of(), bounds.after(), true, true, true),
                    member.keys.before().own());
        }

        // ---- the client's side

        String answer(URI request, String url) {
            String head = "{\"generation\":\"" + spread.generation() + "\",";
            String query = request.getQuery();
            if (query.startsWith("between=")) {
                return head + between(query.substring("between=".length())) + "}";
            }
            boolean keys = query.contains("keys=true");
            return head + "\"spread\":" + members.size() + ",\"timeout_ms\":60000,\"bytes_max\":" + bytesMax
                    + IntStream.range(0, members.size())
                            .filter(member -> !keys || members.get(member).silentFrom > 1)
                            .mapToObj(member -> "{\"member\":" + member + ",\"owner\":\"" + url + "\""
                                    + (keys ? keys(members.get(member)) : "") + "}")
                            .collect(Collectors.joining(",", ",\"members\":[", "]}"));
        }

        private String keys(Member member) {
            return MemberRoutes.keys(spread.generation(), member.keys, new JsonOut(256))
                    .toString();
        }

        private String between(String pairs) {
            List<Slice> events = new ArrayList<>();
            List<Integer> missing = new ArrayList<>();
            for (String pair : pairs.split(",", -1)) {
                List<EventId> ids =
                        Stream.of(pair.split("-", -1)).map(EventId::parse).toList();
                Member member = members.get(ids.get(0).node());
                if (member.silentFrom <= 2) {
                    missing.add(ids.get(0).node());
                } else {
                    events.addAll(
                            member.between(ids.get(0).position(), ids.get(1).position()));
                }
            }
            return "\"missing_members\":" + missing + ",\"events\":[" + json(events) + "]";
        }
    }
}
