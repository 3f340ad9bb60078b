package dev.tidemark.read;

import dev.tidemark.event.CheckProgress;
import dev.tidemark.event.Finding;
import dev.tidemark.event.id.Generation;
import io.vertx.core.Future;
import java.util.List;

/** A check of a stream, pulled step by step. Nothing runs before the next step is asked for. */
public interface Verification {
    /** The incarnation of the stream that is checked. */
    Generation generation();

    /**
     * A step of the check.
     *
     * @param findings the findings since the last step
     * @param end true if this is the last step
     * @param archive figures of the archive's check so far; use {@code findings} instead of the findings in there
     * @param compared number of events so far that are in both live log and archive, and were compared
     * @param member the member of a spread stream that the findings are about; -1 in the check of one archive
     */
    record Step(List<Finding> findings, boolean end, CheckProgress archive, long compared, int member) {
        public Step {
            findings = List.copyOf(findings);
        }

        public Step(List<Finding> findings, boolean end, CheckProgress archive, long compared) {
            this(findings, end, archive, compared, -1);
        }
    }

    /** The next step, which takes some tenths of a second. Don't call this before the last call has completed, nor after the last step. */
    Future<Step> next();

    /** Ends the check early. */
    void stop();
}
