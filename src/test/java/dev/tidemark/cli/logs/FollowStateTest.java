package dev.tidemark.cli.logs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.event.text.TextEncoding;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FollowStateTest {
    private static final LogPosition FROM = new LogPosition(1, 20, 3, 4, 2, "00ff", TextEncoding.UTF_16LE);
    private static final LogPosition TO = new LogPosition(1, 30, 5, 6, 0, "", TextEncoding.UTF_8);
    private static final FollowState.SavedRequest SENDING = new FollowState.SavedRequest(
            "s",
            "p",
            7,
            FROM,
            30,
            new Progress(
                    TO,
                    List.of(FROM, TO),
                    List.of(new Progress.UnrelatedFile(-8, TO)),
                    9,
                    "a\".1",
                    new LiveTraces(7, 1, 9, "00abcd")));

    @TempDir
    Path dir;

    @Test
    void aDamagedStateIsRefused() throws IOException {
        Path path = dir.resolve("state");
        try (FollowState state = new FollowState(path)) {
            state.write(SENDING);
            assertEquals(SENDING, state.read());
            String good = Files.readString(path);
            for (String bad : List.of(
                    "\0".repeat(good.length()),
                    good.substring(0, 50),
                    good.replace("\"offset\":20", "\"offset\":-20"),
                    good.replace("\"end\":30", "\"end\":3"),
                    good.replace("\"seq\":7", "\"seq\":-7"),
                    good.replace("00ff", "0"),
                    good.replace("UTF_16LE", "EBCDIC"),
                    good.replace("\"p\"", "\"\""))) {
                Files.writeString(path, bad);
                String message = assertThrows(CommandFailure.class, state::read).message();
                assertTrue(message.contains("isn't a state of --follow-file"), message);
            }
        }
    }
}
