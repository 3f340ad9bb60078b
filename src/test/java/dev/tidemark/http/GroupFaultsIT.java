package dev.tidemark.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.GroupInfo;
import dev.tidemark.group.GroupSettings;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Take;
import dev.tidemark.group.Taken;
import dev.tidemark.group.Tally;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The edge in front of groups that are away, slow or wrong. */
class GroupFaultsIT {
    private static final String GROUP = "/v1/streams/s/groups/g";
    private static final String ACK = "{\"type\":\"ack\",\"ids\":[\"1-1\"]}";

    private final EdgeFixture edge = new EdgeFixture();
    private final ScriptedGroups groups = edge.groups;

    @AfterEach
    void close() {
        edge.close();
    }

    private static Problem away() {
        return Problem.unavailable(Problem.Stored.UNKNOWN, "the shard is away");
    }

    /** A group with one pending event. */
    private static GroupInfo group(Tally tally) {
        GroupId id = new GroupId(new StreamName("s"), "g");
        Position zero = Position.ZERO;
        return new GroupInfo(
                id,
                new Generation(1),
                GroupSettings.DEFAULT,
                zero,
                1,
                0,
                zero,
                zero,
                tally,
                null,
                null,
                null,
                0,
                List.of(),
                "",
                0L,
                null,
                null);
    }

    private JsonObject audit(Consumer<ScriptedGroups.Call> list) throws Exception {
        try (RawClient raw = edge.raw()) {
            var unused = raw.send(EdgeFixture.head("GET /v1/streams/s/audit"));
            list.accept(groups.next("list"));
            return EdgeFixture.json(raw.answer());
        }
    }

    private RawWebSocket greeted() throws Exception {
        RawWebSocket socket = new RawWebSocket(edge.port, GROUP + "/subscribe?consumer=a").open();
        groups.next("show").answer().complete(group(new Tally(1, 0, 0, 0)));
        assertEquals("hello", socket.message().getString("type"));
        return socket;
    }

    @Test
    void theAuditCountsTheMismatchesOfGroupsOrSaysThatItLacksThem() throws Exception {
        assertEquals(201, edge.ask("PUT", "/v1/streams/s").status());
        int ofTheStream = audit(list -> list.answer().complete(List.of())).getInteger("mismatches");

        JsonObject wrong = audit(list -> list.answer().complete(List.of(group(new Tally(10, 5, 0, 0)))));
        JsonObject away = audit(list -> list.answer().fail(away()));

        assertEquals(4, wrong.getJsonArray("groups").getJsonObject(0).getInteger("mismatches"));
        assertEquals(ofTheStream + 4, wrong.getInteger("mismatches"));
        assertEquals(away().detail(), away.getString("groups_unavailable"));
        assertFalse(away.containsKey("groups"));
    }

    @Test
    void theListOfAllGroupsNamesASilentStreamAndEndsItsPageThere() throws Exception {
        JsonObject page = EdgeFixture.json(edge.ask("GET", "/v1/groups"));

        assertEquals("a", page.getJsonArray("unavailable").getJsonObject(0).getString("stream"));
        assertEquals("a", page.getString("next"));
    }

    @Test
    void aTakeIsWithdrawnByItsTicketWhenItsClientLeaves() throws Exception {
        String body = "{\"consumer\":\"a\",\"wait\":\"30s\"}";
        Take take;
        try (RawClient raw = edge.raw()) {
            var unused =
                    raw.send(EdgeFixture.head("POST " + GROUP + "/take", "Content-Length: " + body.length()) + body);
            take = (Take) groups.next("take").arguments().get(1);
        }
        assertEquals(
                List.of("a", take.ticket()), groups.next("withdraw").arguments().subList(1, 3));
    }

    @Test
    void aSocketRepeatsAFailedTakeWithItsTicketAndKeepsTheOrderOfAnswers() throws Exception {
        try (RawWebSocket socket = greeted()) {
            ScriptedGroups.Call take = groups.next("take");
            take.answer().fail(away());
            assertEquals(take.arguments(), groups.next("take").arguments());

            var unused = socket.send(ACK).send(ACK.replace("ack", "extend"));
            ScriptedGroups.Call ack = groups.next("settle");
            groups.next("settle").answer().complete(new Groups.Settled(1, List.of(), 0));
            ack.answer().fail(away());
            groups.next("settle").answer().complete(new Groups.Settled(1, List.of(), 0));

            assertEquals("ack", socket.message().getString("verb"));
            assertEquals("extend", socket.message().getString("verb"));
        }
    }

    @Test
    void aSocketWithTooManyUnansweredIdsIsClosed() throws Exception {
        try (RawWebSocket socket = greeted()) {
            String many = ACK.replace("\"1-1\"", "\"1-1\",".repeat(9_999) + "\"1-1\"");
            var unused = socket.send(many).send(many).send(ACK);
            assertEquals(4001, socket.closeCode());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"release", "reject"})
    void aTakeWaitsForARefusalAndGoesOnIfThatFails(String verb) throws Exception {
        try (RawWebSocket socket = greeted()) {
            ScriptedGroups.Call take = groups.next("take");
            var unused = socket.send(ACK.replace("ack", verb));
            ScriptedGroups.Call refusal = groups.next("settle");
            take.answer().complete(new Taken(new Generation(1), List.of(), List.of(), List.of(), false, false));
            refusal.answer().fail(Problem.badRequest("refused"));
            assertEquals(verb, socket.message().getString("verb"));
            assertEquals("a", ((Take) groups.next("take").arguments().get(1)).consumer());
        }
    }
}
