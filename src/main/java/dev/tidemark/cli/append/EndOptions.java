package dev.tidemark.cli.append;

import dev.tidemark.cli.terminal.Arguments;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.client.Producer;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.Units;
import dev.tidemark.runtime.OperatingSystem;
import dev.tidemark.server.config.LocaleText;
import java.io.File;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code append} that say how its stream ends. */
final class EndOptions {
    @Option(
            names = "--finish",
            arity = "0..1",
            fallbackValue = "",
            paramLabel = "REASON",
            description = "Finish the stream at the end of the input, for good (default reason: " + Arguments.DONE
                    + "). Put this behind STREAM and FILE.")
    private @Nullable String finish;

    @Option(
            names = "--finish-after-idle",
            paramLabel = "TIME",
            description =
                    "If this run creates the stream: the server finishes it after so long without an append, such as 5m.")
    private @Nullable String finishAfterIdle;

    @Option(
            names = "--expire-after",
            paramLabel = "TIME",
            description =
                    "If this run creates the stream: the server deletes it after so long without an append, such as 24h.")
    private @Nullable String expireAfter;

    boolean isGiven() {
        return finish != null || finishAfterIdle != null || expireAfter != null;
    }

    /**
     * The reason of the finish; null for none.
     *
     * @param inputIsNamed false if a file after {@code --finish} may be meant as the input. That run would finish the stream without it
     */
    @Nullable
    String reason(boolean inputIsNamed) {
        if (finish == null) {
            return null;
        }
        if (!inputIsNamed && (finish.equals(InputFile.STANDARD_INPUT) || namesFile(finish))) {
            throw CommandFailure.usage(
                    "the word behind --finish is its reason, and this one names a file; put FILE, or - for the standard input, before --finish");
        }
        return Arguments.reason(finish);
    }

    private static boolean namesFile(String word) {
        // Such a locale would look for a file of another name.
        File file = LocaleText.isUtf8()
                        || word.matches("\\p{ASCII}*")
                        || OperatingSystem.current() == OperatingSystem.WINDOWS
                ? new File(word)
                : Arguments.path(word, LocaleText::path).toFile();
        return file.exists() && !file.isDirectory();
    }

    /** Sets the lifetimes on a producer. */
    Producer of(Producer plain) {
        Producer producer = finishAfterIdle == null
                ? plain
                : plain.finishAfterIdle(time(Setting.FINISH_AFTER_IDLE, finishAfterIdle));
        return expireAfter == null ? producer : producer.expireAfter(time(Setting.EXPIRE_AFTER, expireAfter));
    }

    private static Duration time(Setting lifetime, String text) {
        try {
            Duration time = Duration.ofMillis(Units.parseDurationMs(text));
            var unusedButInRange = lifetime.read(text);
            return time;
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("--" + lifetime.key().replace('_', '-') + ": "
                    + String.valueOf(e.getMessage()).replace(", or none", ""));
        }
    }
}
