/**
 * Moves sealed events from the live log to the archive, and then trims the live log. No other package trims. This
 * package also stores the records of streams, because those writes must not overlap with a fold of the same stream.
 *
 * <p><b>Threads.</b> The fold runs on up to four <i>lanes</i>, because a small fold mostly waits for the disk. A lane
 * is a worker verticle, which runs one task at a time and may block. A stream's name selects its lane, and only that
 * lane writes the stream's archive. The streams of a lane take <i>turns</i>: after a few slices, the next stream is
 * folded. {@code FoldWorkers} and the two stores take calls from any thread, and pass them to the lane.
 *
 * <p><b>Words.</b> A <i>slice</i> is a run of events that is appended and fsynced together. W is the watermark. The
 * <i>safe mark</i> limits trims if a tier is required: it is the position up to which the stream is uploaded. The
 * archive <i>accounts for</i> an ordinal if it has the event, or a record that the ordinal is void or lost.
 *
 * <p><b>Reading order.</b> Begin with {@code FoldCycle}, the steps of one fold, and {@code StreamFold}, their state.
 * {@code SliceCheck} finds missing events, and {@code TrimPlanner} finds the position of a trim. {@code FoldTurns}
 * and {@code FoldQueue} schedule the cycles of a {@code FoldVerticle}, and {@code JointFold} folds many slow streams in
 * one job. {@code StreamStore} creates, changes and deletes streams. The other classes serve restarts and repairs.
 *
 * <p><b>Invariants.</b> {@code trimmed ≤ W ≤ frontier}, and W is published only after the fsync. Trims go by id,
 * because {@code MAXLEN} can't stop at W. A stream has at most one cycle at a time. No ordinal is skipped silently: a
 * missing one is archived as void or as lost.
 *
 * <p>The archive's files are verified before each fold and each trim: same folder, same record, same end. If the newest
 * files have vanished, the fold first archives their events again or records their loss. Newer events wait, because the
 * archive only appends, and the record of a loss must stand where the events were.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.fold;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
