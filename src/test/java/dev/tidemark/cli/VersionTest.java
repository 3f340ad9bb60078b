package dev.tidemark.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VersionTest {
    @ParameterizedTest
    @CsvSource({
        "0123456789abcdef0123456789abcdef01234567, 01234567",
        "0123456789abcdef0123456789abcdef01234567-dirty, 01234567 with changes",
        "$Format:%H$, unknown",
        "'', unknown"
    })
    void theCommitFollowsTheVersion(String noted, String shown) {
        assertEquals("tidemark 1.2.3 (commit " + shown + ")", Version.line("1.2.3", noted + "\n"));
    }
}
