/**
 * The queue that young streams share, so that a small stream needs no files of its own. {@code SharedQueue} is the
 * entry point.
 *
 * <pre>
 * events         1 ……………… 40 │ 41 … 70 │ 71 … 75 │ 76 … 80
 * its folder     roll files  │         │         │
 * shared queue               │  body   │  piece  │  piece
 *                            ^    ^         ^         ^
 * row in memory           base  entry 12  entry 31  entry 58
 * </pre>
 *
 * <p>The queue is a log of numbered <b>entries</b>. Each entry has a <b>header</b> with the whole state of one stream,
 * and may have events. A <b>row</b> is the newest header in memory. Each fold adds a <b>piece</b>. A compaction
 * <b>joins</b> the pieces and the old <b>body</b> into a new body. Body and pieces are the stream's <b>recent part</b>.
 * A <b>move</b> copies these events to the folder, and then raises the <b>base</b>, where the recent part begins. A
 * <b>direct</b> stream folds into its folder, and needs no row.
 *
 * <p><b>Reading order.</b> {@code EntryHeader} and {@code Summary} are the stored form. {@code SharedWriter} writes entries to
 * the {@code SharedLog}, and applies them to {@code Rows}. {@code YoungArchive} and {@code ArchiveParts} fold and read.
 * Then come {@code Moves}, {@code Compaction}, and the reconciliation of folders and rows at a start.
 *
 * <p><b>Readers take no lock.</b> A reader uses one immutable {@code RowState}. If an entry is gone and the row has
 * other parts by then, the read begins again.
 *
 * <p><b>Only the newest header counts</b>, so a fold needs no read. All folds of a round share one fsync. Pieces that
 * were never joined would cost five times the uploads.
 *
 * <p><b>The folder wins if both have an event.</b> So a move needs no marker, and may be repeated. The base rises only
 * to a position that both the verified folder and its copy in the tier have.
 *
 * <p><b>A young stream's row knows its end</b>, so a start opens no folder. An entry is fsynced before the first direct
 * fold. The tier's copies have different ages, so a folder that is ahead of its row makes the stream direct. A folder's
 * record is written before the row's, and the higher revision counts.
 *
 * <p><b>Damage costs as little as possible.</b> An unreadable entry is read from the tier, and an unreadable body from
 * the parts that it replaced. A compaction then writes the events back. Lost newest parts are folded again from the
 * live log. Any other missing part becomes a gap, which joins and moves keep.
 *
 * <p><b>The queue is an ordinary archive</b> whose events are the entries. So torn ends, damage, {@code verify} and the
 * tier need no code of their own. Its ids count entries, and aren't times. An entry holds the excerpts of a roll file,
 * and the same code reads them from memory ({@code SmallArchive}).
 *
 * <p><b>Each part begins with a waypoint</b>, so parts may overlap, and a missing one shows by its ordinals ({@code
 * Splice}). A compaction joins streams in the order of their generations, which makes the pieces of one step
 * neighbours.
 *
 * <p><b>An index repeats the headers of entries</b>, and a start reads only the index. It also shows which streams a
 * damaged entry held, and that the entry had been fsynced.
 *
 * <p><b>In a cluster, Redis or the tier has each young stream.</b> A stream leaves Redis only when the tier has its
 * newest entry, and is opened for each change of its record. A deletion's tombstone leaves Redis after the queue is
 * copied. {@code QueueCatchUp} adds what Redis knows to the next owner's copy.
 *
 * <p><b>Each owner writes different entries into the queue.</b> So only those segments count from which the newest
 * owner continued. A new owner uploads one entry before it serves, so that no late upload of an earlier owner counts.
 * Such an upload is deleted only if the shard has all of its content ({@code UnseenEntries}).
 *
 * <p><b>The tier needs both queue and folder.</b> A copy of the queue allows trims only if the tier also has the
 * stream's folder up to the base. So a new tier gets the folders of idle streams too. The row of a direct stream is
 * dropped once the tier has the folder. If the stream is deleted before that, its entry becomes a tombstone, which
 * stays as long as the folder's tombstone. Otherwise a part of the folder could come back from the tier.
 *
 * <p><b>A young archive fails with NOT_FOUND from its tombstone on</b>, a moment before its stream counts as deleted.
 * Reads pass that on as 404, folds and audits don't count it as a failure, and a writer waits for the end of the
 * deletion.
 *
 * <p><b>A position in the shared queue proves nothing</b>, because two owners give the same numbers to different
 * entries. So its pruning marker lists the ranges of each epoch from which the owners have continued. Any other
 * segment is judged by its content, and deleted only if the shard has all its events, records and deletions.
 * Otherwise it stays, and is rewritten whenever some of its payloads must go. A stream that the shard lacks counts
 * as lost, unless a tombstone shows its deletion.
 *
 * <p><b>A deletion waits for its compaction</b>, so that many share one. With a size in {@code young_bytes} and an
 * {@code erase_within} of 4 hours or more, it waits for a quarter of {@code erase_within}. Under {@code auto}, it waits
 * for 50 minutes, less four times the duration of the last compaction, but at least 15 minutes. Steady deletions thus
 * cause 2 compactions a day with {@code 2d}, 4 with {@code 1d}, and 30 to 96 under {@code auto}.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.archive.shared;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
