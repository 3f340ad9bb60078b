package dev.tidemark.cli.terminal;

import dev.tidemark.event.Finish;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.server.config.LocaleText;
import dev.tidemark.server.config.Secrets;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The command line as it was typed. In a locale that isn't UTF-8, the JVM replaces characters that it can't decode, and containers often
 * have no locale set. Then {@code tail größe} would silently ask for another stream. So in such a locale the bytes are taken from the
 * system.
 */
public final class Arguments {
    private static final Path COMMAND_LINE = Path.of("/proc/self/cmdline");

    private static final char REPLACEMENT = '\ufffd';

    /** The reason of a finish for which the user names none. */
    public static final String DONE = "done";

    private Arguments() {}

    /**
     * The reason of a finish.
     *
     * @param typed empty for the default
     * @throws CommandFailure if it is too long
     */
    public static String reason(String typed) {
        if (typed.getBytes(StandardCharsets.UTF_8).length > Finish.REASON_BYTES_MAX) {
            throw CommandFailure.usage(
                    "the reason of a finish is too long; allowed are " + Finish.REASON_BYTES_MAX + " bytes of UTF-8");
        }
        return typed.isEmpty() ? DONE : typed;
    }

    /**
     * Returns the arguments, and decodes those again that the locale has garbled.
     *
     * @throws CommandFailure if an argument isn't valid UTF-8
     */
    public static String[] asTyped(String[] decoded) {
        boolean utf8 = LocaleText.isUtf8();
        if (utf8 && String.join("", decoded).indexOf(REPLACEMENT) < 0) {
            return decoded;
        }
        String[] typed;
        try {
            typed = redecode(decoded, Files.readAllBytes(COMMAND_LINE));
        } catch (IOException notLinux) {
            typed = decoded;
        }
        // The system doesn't have the arguments that Java has read from a file.
        if (!utf8 && String.join("", typed).indexOf(REPLACEMENT) >= 0) {
            throw CommandFailure.usage("an argument " + LocaleText.cause());
        }
        return typed;
    }

    /** @throws CommandFailure if the locale has garbled a text that Java has decoded */
    public static void checkDecoded(String what, String text) {
        try {
            LocaleText.check(what, text);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Reads the name of a file with a method of {@link LocaleText}.
     *
     * @throws CommandFailure if the locale can't name the file
     */
    public static Path path(String text, Function<String, Path> check) {
        try {
            return check.apply(text);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Decodes again all arguments that have bytes beyond ASCII.
     *
     * @param decoded as the JVM passed them
     * @param commandLine all arguments of the process, each ended by a zero byte
     */
    public static String[] redecode(String[] decoded, byte[] commandLine) {
        String[] raw = new String(commandLine, StandardCharsets.ISO_8859_1).split("\0", -1);
        int others = raw.length - 1 - decoded.length;
        if (others < 0) {
            return decoded;
        }
        String[] typed = decoded.clone();
        for (int i = 0; i < decoded.length; i++) {
            String argument = raw[others + i];
            if (argument.chars().anyMatch(c -> c > 0x7f)) {
                typed[i] = decode(argument.getBytes(StandardCharsets.ISO_8859_1));
            }
        }
        return typed;
    }

    /** Returns the text of an option if it is a whole number from 0; fails otherwise. */
    public static String count(String option, String text) {
        if (!text.matches("\\d{1,18}")) {
            throw CommandFailure.usage(option + ": '" + Problem.quote(text) + "' isn't a whole number from 0");
        }
        return text;
    }

    /** Returns the name if a stream can have it; fails otherwise. */
    public static String stream(String name) {
        try {
            return StreamName.ofUser(name).value();
        } catch (Problem e) {
            throw CommandFailure.usage(e.detail());
        }
    }

    private static String decode(byte[] bytes) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            throw CommandFailure.usage("an argument isn't valid UTF-8: '"
                    + Problem.quote(Secrets.hidden(new String(bytes, StandardCharsets.UTF_8))) + "'");
        }
    }

    /** Returns a group's name. The server validates names, but an empty one has no URL, and so is refused here. */
    public static String group(String name) {
        if (name.isEmpty()) {
            throw CommandFailure.usage("the name of a group isn't empty");
        }
        return name;
    }

    /** Settings from words of the form {@code KEY=VALUE}. */
    public static Map<String, @Nullable Object> settings(List<String> written) {
        Map<String, @Nullable Object> settings = new LinkedHashMap<>();
        for (String setting : written) {
            int equals = setting.indexOf('=');
            if (equals < 1) {
                throw CommandFailure.usage("'" + setting + "' isn't KEY=VALUE");
            }
            String key = setting.substring(0, equals);
            if (settings.containsKey(key)) {
                throw CommandFailure.usage(key + " is there twice");
            }
            settings.put(key, value(setting.substring(equals + 1)));
        }
        return settings;
    }

    private static @Nullable Object value(String written) {
        if (written.equals("null")) {
            return null;
        }
        return written.matches("0|[1-9]\\d{0,17}") ? Long.valueOf(written) : written;
    }
}
