package dev.tidemark.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.GroupInfo;
import dev.tidemark.group.GroupSettings;
import dev.tidemark.group.Groups;
import dev.tidemark.group.PendingPage;
import dev.tidemark.group.Settle;
import dev.tidemark.group.Take;
import dev.tidemark.group.Taken;
import dev.tidemark.group.Tally;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.runtime.Lease;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.support.EditedToken;
import dev.tidemark.support.Waiting;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The edge in front of groups that are away, slow or wrong. */
class GroupFaultsIT {
    private static final String GROUP = "/v1/streams/s/groups/g";
    private static final String ACK = "{\"type\":\"ack\",\"ids\":[\"1-1\"]}";

    /** A small event, and one that needs room in the memory for clients. */
    private final FakeStream events = new FakeStream("s", 1).with("1", '"' + "x".repeat(100_000) + '"');

    private EdgeFixture edge = new EdgeFixture();
    private ScriptedGroups groups = edge.groups;

    @AfterEach
    void close() {
        groups.close();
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
        return greeted(GROUP);
    }

    private RawWebSocket greeted(String group, String... headers) throws Exception {
        RawWebSocket socket = new RawWebSocket(edge.port, group + "/subscribe?consumer=a&max=10", headers).open();
        groups.next("show").answer().complete(group(new Tally(1, 0, 0, 0)));
        assertEquals("hello", socket.message().getString("type"));
        return socket;
    }

    private Taken taken(int index, List<Gap> gaps) {
        return new Taken(events.id.generation(), events.range(index, index + 1), List.of(1), gaps, false, false);
    }

    private void expectWithdrawalOf(ScriptedGroups.Call take) throws InterruptedException {
        ScriptedGroups.Call withdrawal = groups.next("withdraw");
        assertEquals(
                ((Take) take.arguments().get(1)).ticket(),
                withdrawal.arguments().get(2));
        withdrawal.answer().complete();
    }

    private static void expectEvent(int index, RawWebSocket socket) throws IOException {
        assertEquals(FakeStream.eventId(index), socket.message().getString("id"));
    }

    /** Fills the memory for clients, as other clients' unread responses do. */
    private Lease fillMemory() {
        Lease others = edge.clientMemory.lease(MemoryUse.RESPONSES);
        others.hold(edge.clientMemory.bytesMax() + 1);
        return others;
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

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void eventsThatFindNoRoomAreWithdrawnAndTakenAgainWhenThereIsRoom(int withoutRoom) throws Exception {
        try (RawWebSocket socket = greeted()) {
            for (int i = 0; i < 3; i++) {
                ScriptedGroups.Call take = groups.next("take");
                if (i == withoutRoom) {
                    Lease others = fillMemory();
                    take.answer().complete(taken(1, List.of()));
                    expectWithdrawalOf(take);
                    others.release();
                    take = groups.next("take");
                }
                take.answer().complete(taken(0, List.of()));
                expectEvent(0, socket);
            }
        }
    }

    /** The group reports a gap only once, so a withdrawal would hide the gap. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aGapOrASmallEventIsDeliveredWithoutRoom(boolean hasGap) throws Exception {
        Gap gap = new Gap(Position.ZERO, FakeStream.position(0), Gap.Reason.LOST, 1);
        try (RawWebSocket socket = greeted()) {
            ScriptedGroups.Call take = groups.next("take");
            Lease others = fillMemory();

            take.answer().complete(hasGap ? taken(1, List.of(gap)) : taken(0, List.of()));

            if (hasGap) {
                assertEquals("gap", socket.message().getString("type"));
            }
            expectEvent(hasGap ? 1 : 0, socket);
            others.release();
            groups.next("take");
        }
    }

    @Test
    void aFullSocketTakesAgainEachTimeItsEventsHaveGoneToOthers() throws Exception {
        try (RawWebSocket socket = new RawWebSocket(edge.port, GROUP + "/subscribe?consumer=a&max=1").open()) {
            groups.next("show").answer().complete(group(new Tally(1, 0, 0, 0)));
            assertEquals("hello", socket.message().getString("type"));
            for (int event = 0; event < 2; event++) {
                groups.next("take").answer().complete(taken(event, List.of()));
                expectEvent(event, socket);
                groups.next("pending").answer().complete(new PendingPage(events.id.generation(), List.of(), false));
            }
            groups.next("take");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"show", "take"})
    void aSocketEndsIfItsGroupIsGone(String call) throws Exception {
        try (RawWebSocket socket =
                call.equals("take") ? greeted() : new RawWebSocket(edge.port, GROUP + "/subscribe?consumer=a").open()) {
            groups.next(call).answer().fail(Problem.notFound("the group was deleted"));
            assertEquals(4504, socket.closeCode());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aConsumerThatLeavesGetsItsResponseAndNothingOfALateTake(boolean takeFails) throws Exception {
        try (RawWebSocket socket = greeted()) {
            ScriptedGroups.Call take = groups.next("take");
            var unused = socket.send("{\"type\":\"leave\"}");
            expectWithdrawalOf(take);
            ScriptedGroups.Call release = groups.next("settle");

            if (takeFails) {
                take.answer().fail(Problem.notFound("the group was deleted"));
            } else {
                take.answer().complete(taken(0, List.of()));
                expectWithdrawalOf(take);
            }
            release.answer().complete(new Groups.Settled(0, List.of(), 0));

            assertEquals("leave", socket.message().getString("verb"));
        }
    }

    @Test
    void aSocketOfAFinishedGroupClosesAfterItsLastResponse() throws Exception {
        try (RawWebSocket socket = greeted()) {
            ScriptedGroups.Call take = groups.next("take");
            var unused = socket.send(ACK);
            ScriptedGroups.Call ack = groups.next("settle");

            take.answer().complete(new Taken(new Generation(1), List.of(), List.of(), List.of(), false, true));
            // The edge's loop has handled the take before it responds to a ping.
            unused = socket.frame(true, RawWebSocket.PING, new byte[0]);
            Waiting.await().until(() -> socket.next().opcode() == RawWebSocket.PONG);
            ack.answer().complete(new Groups.Settled(1, List.of(), 0));

            assertEquals("ack", socket.message().getString("verb"));
            assertEquals("finished", socket.message().getString("type"));
            assertEquals(ProblemJson.closeCode(Problem.Kind.FINISHED), socket.closeCode());
        }
    }

    @ParameterizedTest
    @CsvSource({
        "revoked, nothing, 401",
        "revoked, an event, 401",
        "revoked, a message, 401",
        "narrowed, nothing, 403",
        "narrowed, an event, 403",
        "narrowed, a message, 403"
    })
    void aSocketWhoseTokenLosesTheRightEndsAndReleasesItsEvents(
            String token, String then, int status, @TempDir Path dir) throws Exception {
        EditedToken edited = serveConsumer(dir);
        try (RawWebSocket socket = greeted("/v1/streams/orders/groups/g", "Authorization: Bearer " + edited.text)) {
            groups.next("take").answer().complete(taken(0, List.of()));
            expectEvent(0, socket);
            ScriptedGroups.Call take = groups.next("take");

            removeRight(edited, token);
            if (then.equals("an event")) {
                take.answer().complete(taken(1, List.of()));
            } else if (then.equals("a message")) {
                var unused = socket.send(ACK);
            }

            assertEquals(status, socket.message().getInteger("status"));
            assertEquals(4501, socket.closeCode());
            expectWithdrawalOf(take);
            Settle release = (Settle) groups.next("settle").arguments().get(1);
            assertEquals(Settle.Verb.RELEASE, release.verb());
            assertEquals(List.of(FakeStream.position(0)), release.ids());
        }
    }

    @ParameterizedTest
    @CsvSource({"revoked, 0s, 401", "revoked, 30s, 401", "narrowed, 0s, 403", "narrowed, 30s, 403"})
    void aTakeWhoseTokenLosesTheRightGetsNoEvents(String token, String wait, int status, @TempDir Path dir)
            throws Exception {
        EditedToken edited = serveConsumer(dir);
        String body = "{\"consumer\":\"a\",\"wait\":\"" + wait + "\"}";
        try (RawClient raw = edge.raw()) {
            var unused = raw.send(EdgeFixture.head(
                            "POST /v1/streams/orders/groups/g/take",
                            "Authorization: Bearer " + edited.text,
                            "Content-Length: " + body.length())
                    + body);
            ScriptedGroups.Call take = groups.next("take");

            removeRight(edited, token);
            take.answer().complete(taken(0, List.of()));

            assertEquals(status, raw.answer().status());
            expectWithdrawalOf(take);
        }
    }

    private EditedToken serveConsumer(Path dir) {
        EditedToken edited = EditedToken.ofConsumer(dir);
        edge.close();
        edge = new EdgeFixture(
                EdgeFixture.options(EdgeFixture.SMALL, HttpOptions.Timeouts.DEFAULT),
                64L << 20,
                10,
                false,
                edited::access);
        groups = edge.groups;
        return edited;
    }

    private static void removeRight(EditedToken edited, String how) throws IOException {
        if (how.equals("revoked")) {
            edited.revoke();
        } else {
            edited.replacePrefix("orders", "others");
        }
    }
}
