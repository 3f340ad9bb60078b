package dev.tidemark.read;

import dev.tidemark.event.CheckProgress;
import dev.tidemark.event.Finding;
import dev.tidemark.event.id.Generation;
import io.vertx.core.Future;
import java.util.List;

/**
 * A running check of a stream's stored data. The caller pulls it step by step, and no work is done between the steps.
 */
public interface Verification {
    /** The generation of the stream that is checked. */
    Generation generation();

    /**
     * The result of one step.
     *
     * @param findings the findings since the last step
     * @param end true if this is the last step
     * @param archive the counts of the archive's check so far; use {@code findings} instead of its own findings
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

    /**
     * Runs the next step, which takes some tenths of a second. Don't call this before the last call has completed, nor
     * after the last step.
     */
    Future<Step> next();

    /** Ends the check early. */
    void stop();
}
