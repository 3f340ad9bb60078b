package dev.tidemark.cli.terminal;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.tidemark.support.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LocalZoneTest {
    private static final String BERLIN = "CET-1CEST,M3.5.0,M10.5.0/3";

    @ParameterizedTest
    @CsvSource(
            delimiter = ' ',
            value = {
                BERLIN + " Europe/Berlin",
                ":Europe/Berlin Europe/Berlin",
                "/usr/share/zoneinfo/Europe/Berlin Europe/Berlin",
                "EST5EDT,M3.2.0,M11.1.0 America/New_York",
                "AEST-10AEDT,M10.1.0,M4.1.0/3 Australia/Sydney",
                "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0 Australia/Lord_Howe",
                "IST-2IDT,M3.4.4/26,M10.5.0 Asia/Jerusalem",
                "IST-1GMT0,M10.5.0,M3.5.0/1 Europe/Dublin",
                "NST3:30NDT,M3.2.0,M11.1.0 America/St_Johns",
                "IST-5:30 Asia/Kolkata",
                "GMT+3 Etc/GMT+3"
            })
    void aVariableHasTheOffsetsOfItsZoneInEachHourOfAYear(String variable, String zone) {
        assertSameOffsets(variable, zone);
    }

    @Test
    void aCopyOfAZonesFileIsReadByItsLastLine(@TempDir Path folder) throws IOException {
        assertSameOffsets(
                ":" + Files.writeString(folder.resolve("localtime"), "TZif2\0\n" + BERLIN + "\n"), "Europe/Berlin");
    }

    private static void assertSameOffsets(String variable, String zone) {
        ZoneId read = Objects.requireNonNull(LocalZone.ofVariable(variable));
        for (long step = 0; step < 2 * 24 * 365; step++) {
            Instant time = Instant.parse("2024-01-01T00:00:00Z").plusSeconds(step * 1_800);
            assertEquals(
                    time.atZone(ZoneId.of(zone)).getOffset(), time.atZone(read).getOffset(), time::toString);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"Europe/Berlim", "/no/such/file", "CET-1CEST", "CET-99", "CET-1CEST,M13.5.0,M10.5.0"})
    void anUnknownZoneIsNotGuessed(String variable) {
        assertNull(LocalZone.ofVariable(variable));
    }

    @Test
    void aDamagedRuleIsAZoneOrNone() {
        Random random = new Random(Seed.value());
        for (int i = 0; i < 500; i++) {
            StringBuilder rule = new StringBuilder(BERLIN);
            rule.setCharAt(random.nextInt(rule.length()), "0123456789+-,./:M<".charAt(random.nextInt(18)));
            assertDoesNotThrow(() -> LocalZone.ofVariable(rule.toString()), rule::toString);
        }
    }
}
