package dev.tidemark.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.cli.FakeServer.Answer;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code verify} of a running server succeeds only if it has checked each stream that still exists. */
class VerifyCommandIT {
    private static final List<String> NAMES = List.of("a", "b", "c");
    private static final String PROGRESS = "{\"type\":\"progress\",\"events\":1}";
    private static final String END = "{\"type\":\"end\",\"files\":1,\"events\":2}";
    private static final Answer NOT_FOUND = Answer.problem(404, "\"type\":\"urn:tidemark:problem:not_found\"");

    private final FakeServer server = new FakeServer();
    private final Run run = new Run();

    /** The response to a request for the odd stream's state. */
    private Answer seam = Answer.json(200, "{}");

    @AfterEach
    void stop() {
        server.close();
    }

    private static Answer refusal(int status) {
        return Answer.problem(status, "\"type\":\"urn:tidemark:problem:any\",\"detail\":\"not this one\"");
    }

    /** Checks all streams. Only the check of one stream, or of its journal, has an odd response. */
    private int verify(String odd, boolean inJournal, Answer response) {
        server.answer(request -> {
            String path = URI.create(request.uri()).getPath();
            boolean isOfJournal = request.uri().contains("journal=true");
            if (path.endsWith("/streams")) {
                return Answer.json(200, "{\"streams\":[{\"stream\":\"a\"},{\"stream\":\"b\"},{\"stream\":\"c\"}]}");
            } else if (path.endsWith("/seam")) {
                return seam;
            } else if (path.endsWith("/" + odd + "/verify") && isOfJournal == inJournal) {
                return response;
            }
            return isOfJournal ? NOT_FOUND : Answer.lines(END);
        });
        return run.at(server, "verify");
    }

    private void assertChecksAllBut(String odd, String summary) {
        for (String name : NAMES) {
            assertEquals(!name.equals(odd), run.out().contains(name + ": good, 2 events"), run::out);
        }
        assertTrue(run.out().endsWith(summary + "\n"), run::out);
    }

    @ParameterizedTest
    @CsvSource({"a, 403", "b, 403", "c, 403", "b, 404", "b, 409", "b, 500"})
    void aRefusedStreamIsAFindingAndHoldsUpNoOther(String odd, int status) {
        assertEquals(1, verify(odd, false, refusal(status)), run::err);

        assertTrue(run.out().contains(odd + ": unchecked: "), run::out);
        assertChecksAllBut(odd, "3 streams: 1 finding");
    }

    @Test
    void aRefusedJournalIsAFinding() {
        assertEquals(1, verify("b", true, refusal(403)), run::err);

        assertTrue(run.out().contains("b: unchecked: "), run::out);
        assertChecksAllBut("", "3 streams: 1 finding");
    }

    @Test
    void aStreamThatMayStillExistIsAFinding() {
        seam = refusal(403);

        assertEquals(1, verify("b", false, NOT_FOUND), run::err);

        assertChecksAllBut("b", "3 streams: 1 finding");
    }

    @ParameterizedTest
    @CsvSource({"a, false", "b, false", "c, false", "b, true"})
    void aStreamThatIsDeletedMeanwhileIsNoFinding(String odd, boolean hasBegun) {
        seam = NOT_FOUND;

        assertEquals(0, verify(odd, false, hasBegun ? Answer.lines(PROGRESS).cutOff() : NOT_FOUND), run::err);

        assertTrue(run.err().contains(odd + " has expired or was deleted"), run::err);
        assertChecksAllBut(odd, "2 streams: all good");
    }

    @ParameterizedTest
    @ValueSource(strings = {"no end", "cut", "no JSON", "no token"})
    void aCheckThatBreaksOffFailsWithoutASummary(String how) {
        Answer response = switch (how) {
            case "no end" -> Answer.lines(PROGRESS);
            case "cut" -> Answer.lines(PROGRESS).cutOff();
            case "no JSON" -> Answer.lines("<html>", END);
            default -> refusal(401);
        };

        int exit = verify("b", false, response);

        assertEquals(how.equals("no token") ? 1 : 3, exit, run::err);
        assertFalse(run.out().contains("streams: "), run::out);
    }

    @ParameterizedTest
    @CsvSource({"a, false, true", "b, true, true", "c, false, true", "b, false, false"})
    void aFindingFailsTheCheckOnlyIfItIsDamage(String odd, boolean inJournal, boolean isDamage) {
        String finding = "{\"type\":\"finding\",\"kind\":\"odd\",\"detail\":\"look\",\"damage\":" + isDamage + "}";

        assertEquals(isDamage ? 1 : 0, verify(odd, inJournal, Answer.lines(finding, END)), run::err);

        assertTrue(run.out().contains(": odd: look\n"), run::out);
        assertChecksAllBut(isDamage && !inJournal ? odd : "", isDamage ? "3 streams: 1 finding" : "all good");
    }
}
