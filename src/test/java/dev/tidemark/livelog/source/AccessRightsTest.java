package dev.tidemark.livelog.source;

import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.LiveLogException;
import java.util.List;
import org.junit.jupiter.api.Test;

class AccessRightsTest {
    private final AccessRights rights = new AccessRights("tidemark", "8.8.0");

    private Throwable explained(Throwable error) {
        return rights.explained(error, "orders", AccessRights.Use.TRIM);
    }

    @Test
    void aMissingRightIsExplainedInTheWordsOfEachVersion() {
        for (String answer : List.of(
                "NOPERM this user has no permissions to run the 'eval' command",
                "ERR The user executing the script can't run this command or subcommand",
                "ERR ACL failure in script: User tidemark has no permissions to run the 'xtrim' command")) {
            String told = explained(new LiveLogException(LiveLogException.Kind.REFUSED, answer))
                    .getMessage();
            assertTrue(told.contains("ACL SETUSER tidemark") && told.contains("+xtrim"), told);
        }
    }

    @Test
    void otherErrorsStayAsTheyAre() {
        Throwable full = new LiveLogException(LiveLogException.Kind.REFUSED, "OOM command not allowed");
        assertSame(full, explained(full));
    }
}
