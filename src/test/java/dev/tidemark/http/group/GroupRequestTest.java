package dev.tidemark.http.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.Settle;
import dev.tidemark.support.Seed;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class GroupRequestTest {
    private static final long SEED = Seed.value();
    private static final List<String> BODIES = List.of(
            "{'consumer':'a','max':10,'wait':'20s','ack':['EVT0TBQqnoxPUm','17-4']}",
            "{'consumer':'a','ids':['EVT0TBQqnoxPUm'],'delay':'5m'}",
            "{'consumer':'ä','ids':[],'reason':'why'}",
            "{'after':'latest','ack_wait':'1s','max_pending':5,'ordered':true,'filter':'@.a == 1'}",
            "{'after':'earliest'}");
    private static final List<String> VALUES = List.of(
            "null",
            "true",
            "-1",
            "1e99",
            "99999999999999999999",
            "''",
            "'-'",
            "'\\ud800'",
            "[]",
            "[null]",
            "[[1]]",
            "{}");

    private final Random random = new Random(SEED);

    private <T> T any(List<T> of) {
        return of.get(random.nextInt(of.size()));
    }

    @Test
    void idsOfBothFormsNameTheirEventsAndComeBackAsWritten() {
        List<Position> ids = new ArrayList<>();
        List<String> texts = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            EventId id = new EventId(random.nextLong(Long.MAX_VALUE));
            ids.add(id.position());
            texts.add(random.nextBoolean() ? id.toString() : id.position().entryId());
        }
        GroupRequest request = GroupRequest.of(JsonObject.of("ids", texts).toBuffer());

        assertEquals(ids, request.settle(Settle.Verb.ACK).ids(), "-Dtidemark.seed=" + SEED);
        assertEquals(texts, request.asWritten(ids), "-Dtidemark.seed=" + SEED);
    }

    @Test
    void aDamagedBodyIsReadOrRefusedAsTheSendersMistake() {
        List<Function<GroupRequest, Object>> readers = List.of(
                request -> request.take(1),
                request -> request.settle(any(List.of(Settle.Verb.values()))),
                request -> List.of(request.start(), request.settings()),
                GroupRequest::move);
        int read = 0;
        for (int i = 0; i < 10_000; i++) {
            byte[] body = damaged();
            try {
                var unused = any(readers).apply(GroupRequest.of(Buffer.buffer(body)));
                read++;
            } catch (RuntimeException e) {
                assertTrue(
                        e instanceof Problem problem
                                && (problem.kind() == Problem.Kind.BAD_BODY
                                        || problem.fields().containsKey("parameter")),
                        () -> e + " for " + new String(body, StandardCharsets.UTF_8) + ", -Dtidemark.seed=" + SEED);
            }
        }
        assertTrue(read > 100, "only " + read + " were read, -Dtidemark.seed=" + SEED);
    }

    /** A body with another value in one field, or with another byte in one place. */
    private byte[] damaged() {
        String body = any(BODIES).replace('\'', '"');
        if (random.nextBoolean()) {
            JsonObject fields = new JsonObject(body);
            fields.put(any(List.copyOf(fields.fieldNames())), "?");
            return fields.encode()
                    .replace("\"?\"", any(VALUES).replace('\'', '"'))
                    .getBytes(StandardCharsets.UTF_8);
        }
        byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
        bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(256);
        return bytes;
    }
}
