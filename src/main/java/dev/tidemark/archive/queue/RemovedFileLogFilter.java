package dev.tidemark.archive.queue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;

/**
 * Drops the error that Chronicle Queue logs when a tailer's file was removed. Retention and compaction do that beside
 * readers, and a read itself reports a file that is missing for another reason. Named in {@code logback.xml}.
 */
public final class RemovedFileLogFilter extends TurboFilter {

    @Override
    public FilterReply decide(
            @Nullable Marker marker,
            Logger logger,
            Level level,
            @Nullable String format,
            Object @Nullable [] parameters,
            @Nullable Throwable cause) {
        return format != null && format.startsWith("The current cycle seems to have been deleted")
                ? FilterReply.DENY
                : FilterReply.NEUTRAL;
    }
}
