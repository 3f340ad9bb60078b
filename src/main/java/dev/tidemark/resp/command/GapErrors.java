package dev.tidemark.resp.command;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.read.PositionRange;
import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.connection.ReportedGaps;
import dev.tidemark.resp.protocol.ErrorReply;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;

/** Fails reads with {@code -GAP}. Many libraries repeat a failed read at once and for ever, so a repeated read gets its error after a pause. */
public final class GapErrors {
    private static final long PAUSE_MS = 250;

    private GapErrors() {}

    /** The failure of a range that has a gap. The gap counts as reported only if the command ends with this failure. */
    static final class AtGap extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final StreamName stream;
        private final PositionRange range;
        private final Gap gap;
        private final long entriesBefore;

        AtGap(StreamName stream, PositionRange range, Gap gap, long entriesBefore) {
            super(null, null, false, false);
            this.entriesBefore = entriesBefore;
            this.stream = stream;
            this.range = range;
            this.gap = gap;
        }

        private String text() {
            String missing = missing(gap);
            if (entriesBefore > 0) {
                // Names no id, because a client that continued there would skip those entries.
                return missing + " in this range; first read up to the gap with COUNT " + entriesBefore;
            }
            return range.descending()
                    ? missing + " up to " + gap.to() + "; go on at " + gap.from()
                    : missing + " behind " + gap.from() + "; go on after " + gap.to();
        }
    }

    /** The failure of a read whose group has just passed a gap. */
    public static final class PassedByGroup extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public PassedByGroup(GroupId group, Gap gap) {
            super(
                    missing(gap) + " behind " + gap.from() + " in '" + group.stream() + "'; the group goes on after "
                            + gap.to() + ", so read again",
                    null,
                    false,
                    false);
        }
    }

    private static String missing(Gap gap) {
        return gap.events() == 0
                ? "entries are missing"
                : gap.events() == 1 ? "1 entry is missing" : gap.events() + " entries are missing";
    }

    /** Makes the reply for the failure of a read without a group. Other failures than {@link AtGap} stay as they are. */
    static Future<Void> ofRange(Reply reply, CommandPorts ports, Throwable failure) {
        if (!(failure instanceof AtGap at)) {
            return Future.failedFuture(failure);
        }
        boolean repeats = ports.warnings()
                .countGapError(List.of(reply.client.identity(), at.stream, ReportedGaps.start(at.range)));
        if (ports.options().onGap() == CommandOptions.OnGap.ONCE) {
            reply.client.gaps.add(at.stream, at.range, at.gap);
        } else if (repeats) {
            ports.warnings().stuckAtGap(at.stream);
        }
        return fail(ports, new ErrorReply("GAP " + at.text()), repeats);
    }

    /** Like {@link #ofRange}, for a group that has passed a gap, or has stopped at one. The group sets its own warning. */
    public static Future<Void> ofGroup(Reply reply, CommandPorts ports, Throwable failure) {
        if (failure instanceof PassedByGroup) {
            String text = "GAP " + failure.getMessage();
            return fail(
                    ports,
                    new ErrorReply(text),
                    ports.warnings().countGapError(List.of(reply.client.identity(), text)));
        }
        return failure instanceof Problem stop && stop.kind() == Problem.Kind.EXPIRED
                ? fail(
                        ports,
                        ErrorReply.of(stop),
                        ports.warnings().countGapError(List.of(reply.client.identity(), stop.detail())))
                : Future.failedFuture(failure);
    }

    private static Future<Void> fail(CommandPorts ports, ErrorReply error, boolean repeats) {
        if (!repeats) {
            return Future.failedFuture(error);
        }
        Promise<Void> paused = Promise.promise();
        ports.loop().schedule(PAUSE_MS, () -> paused.fail(error));
        return paused.future();
    }
}
