package dev.tidemark.cli.terminal;

import dev.tidemark.event.id.Problem;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.ZoneId;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The zone of the user's local times. Java knows the names of zones in {@code TZ}. For a {@link PosixZone} or the path of
 * a zone's file, it takes today's offset for all year.
 */
public final class LocalZone {
    private static final int FILE_BYTES_MAX = 1 << 20;
    private static final @Nullable String VARIABLE = System.getenv("TZ");
    private static final @Nullable ZoneId KNOWN =
            VARIABLE == null || VARIABLE.isEmpty() ? ZoneId.systemDefault() : ofVariable(VARIABLE);

    private LocalZone() {}

    /** The zone for printed times, which have their offset, and so are right in any zone. */
    public static ZoneId get() {
        return Objects.requireNonNullElseGet(KNOWN, ZoneId::systemDefault);
    }

    /** @throws CommandFailure if the meaning of a local time would be a guess */
    static void checkKnown(String option) {
        if (KNOWN == null) {
            throw CommandFailure.usage(option + ": TZ='" + Problem.quote(String.valueOf(VARIABLE))
                    + "' is no known zone; set it to one such as Europe/Paris, or give the time with an offset");
        }
    }

    /** Reads a value of {@code TZ}; null if it isn't understood. */
    static @Nullable ZoneId ofVariable(String value) {
        String text = value.replaceFirst("^:", "");
        String name = text.replaceFirst("^(/.*/zoneinfo/)?(posix/)?", "");
        if (ZoneId.getAvailableZoneIds().contains(name)) {
            return ZoneId.of(name);
        }
        return PosixZone.parseOrNull(
                text.startsWith("/")
                        ? ruleIn(text)
                        : text.matches("[^,]*/.*|[A-Za-z]+") ? ruleIn("/usr/share/zoneinfo/" + text) : text);
    }

    /** The last line of a zone's file, which has its present rule (RFC 8536); empty if there is no such file. */
    private static String ruleIn(String file) {
        try (InputStream in = new FileInputStream(file)) {
            String text = new String(in.readNBytes(FILE_BYTES_MAX), StandardCharsets.ISO_8859_1).stripTrailing();
            return text.substring(text.lastIndexOf('\n') + 1);
        } catch (IOException noZone) {
            return "";
        }
    }
}
