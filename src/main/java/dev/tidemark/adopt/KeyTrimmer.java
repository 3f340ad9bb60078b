package dev.tidemark.adopt;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.livelog.SourceLink;
import dev.tidemark.livelog.SourceTrim;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.SafeMark;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Trims the keys of other programs as far as the archive has their entries, if the stream has a window. With {@code hold}, our consumer group is kept at the
 * watermark even without a window, so that programs which trim by consumer groups wait for the archive.
 */
final class KeyTrimmer {
    private static final Logger LOG = LoggerFactory.getLogger(KeyTrimmer.class);
    private static final int STEP_BYTES = 1 << 20;
    private static final int STEP_ENTRIES_MIN = 10;
    private static final int STEP_ENTRIES_MAX = 1_000;

    private final SafeMark safe;
    private final Clock clock;
    /** Streams with a trim under way; the value is true if another trim must follow. */
    private final Map<AdoptedStream, Boolean> running = new HashMap<>();
    /** Streams with entries that a later check may trim, each with the ignored groups that were already logged. */
    private final Map<AdoptedStream, List<String>> left = new HashMap<>();

    /** @param safe nothing above this mark is trimmed */
    KeyTrimmer(SafeMark safe, Clock clock) {
        this.safe = safe;
        this.clock = clock;
    }

    /** Streams that should be checked again, even if nothing is archived. */
    List<AdoptedStream> left() {
        return List.copyOf(left.keySet());
    }

    void forget(AdoptedStream stream) {
        left.remove(stream);
    }

    /** Trims the key. If a trim is under way, another one follows it. */
    void trim(AdoptedStream stream, SourceLink link) {
        if (stream.watermark.equals(Position.ZERO) || stream.removed) {
            return;
        }
        if (!stream.wantsGroup()) {
            left.remove(stream);
            stream.metrics.blockedBy("", clock.wallMs());
            if (stream.grouped) {
                stream.grouped = false;
                link.removeGroup(stream.key, stream.group()).onFailure(error -> LOG.warn("{}", error.getMessage()));
            }
            return;
        }
        if (!stream.knowsTooLarge || trimmable(stream).equals(Position.ZERO)) {
            left.put(stream, List.of());
            return;
        }
        if (running.replace(stream, true) != null) {
            return;
        }
        running.put(stream, false);
        Future<SourceTrim.Outcome> trimmed = link.trim(stream.key, request(stream));
        trimmed.onComplete(ended -> {
            boolean again = running.remove(stream);
            if (ended.failed()) {
                left.put(stream, List.of());
                stream.metrics.trimFails("the key can't be trimmed: " + message(ended.cause()));
            } else {
                stream.metrics.trimFails("");
                again |= applyOutcome(stream, ended.result());
            }
            if (again && ended.succeeded()) {
                trim(stream, link);
            }
        });
    }

    private static String message(Throwable error) {
        return String.valueOf(error.getMessage());
    }

    /** Applies the result of a trim. True if another call would remove more. */
    private boolean applyOutcome(AdoptedStream stream, SourceTrim.Outcome outcome) {
        if (!outcome.grouped()) {
            // Another key of that name, or somebody has removed the group: a full poll finds out.
            stream.needsFullPoll = true;
            left.put(stream, List.of());
            return false;
        }
        stream.grouped = true;
        stream.metrics.trimmed(outcome.removed());
        stream.metrics.blockedBy(outcome.blockingGroup(), clock.wallMs());
        List<String> reported = left.getOrDefault(stream, List.of());
        for (String passed : outcome.passedOver()) {
            if (!reported.contains(passed)) {
                LOG.warn(
                        "{} is trimmed up to {}, though a consumer group has entries to read (its name, and the last id"
                                + " that it has): {}",
                        stream.key,
                        outcome.bound(),
                        passed);
            }
        }
        if (stream.hasWindow() || trimmable(stream).isBefore(stream.trimmable())) {
            left.put(stream, outcome.passedOver());
        } else {
            left.remove(stream);
        }
        return outcome.more();
    }

    /** The position up to which entries may be trimmed, and the one of our consumer group. */
    private Position trimmable(AdoptedStream stream) {
        return Position.min(stream.trimmable(), safe.of(stream.stream.id()));
    }

    private SourceTrim request(AdoptedStream stream) {
        Adoption adoption = stream.adoption;
        StreamSettings settings = stream.stream.settings();
        long keepEntries = settings.liveMaxEvents();
        if (settings.liveMaxBytes() != Units.NONE) {
            keepEntries = Math.min(keepEntries, Math.max(1, settings.liveMaxBytes() / stream.entryBytes()));
        }
        return new SourceTrim(
                stream.group(),
                !stream.grouped,
                trimmable(stream),
                keepFrom(stream, settings.liveMaxAgeMs()),
                keepEntries,
                Math.max(STEP_ENTRIES_MIN, Math.min(STEP_ENTRIES_MAX, STEP_BYTES / stream.entryBytes())),
                adoption.respectGroups(),
                adoption.ignoreGroups(),
                adoption.ignoreIdleMs());
    }

    /** Beginning of the window of time. There is none if the ids aren't times. */
    private Position keepFrom(AdoptedStream stream, long ageMs) {
        long fromMs = ageMs == Units.NONE ? 0 : clock.wallMs() - ageMs;
        return fromMs > 0 && stream.watermark.hasTime() ? new Position(fromMs, 0) : Position.ZERO;
    }
}
