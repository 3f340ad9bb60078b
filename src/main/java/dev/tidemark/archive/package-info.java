/**
 * The streams on disk: their records, and their archived events in Chronicle Queue files. No other package imports
 * {@code net.openhft}.
 *
 * <p><b>Layout.</b> Each generation of a stream has a folder, {@code <data>/archive/<name>/<generation>}, with its
 * record and its <i>roll files</i>. A roll file covers a day or an hour, and is named by its <i>cycle</i>, the number
 * of that period. A file is a sequence of excerpts, each with a CRC. Young streams keep their newest events in a shared
 * queue instead.
 *
 * <p><b>Threads.</b> Nearly every call blocks, so none belongs on an event loop. One thread at a time writes a stream's
 * archive: the stream's lane of the fold. Any number of workers read meanwhile, each from an immutable view. The shared
 * queue has one writer at a time for all its streams.
 *
 * <p><b>Reading order.</b> {@code ArchiveReader} and {@code ArchiveAppender} are the contract, and {@code Archive}
 * holds the archives of all streams. {@code format.ExcerptCodec} draws the stored form. {@code store.StreamArchive}
 * implements one folder, with {@code SliceWriter} and {@code Recovery}. {@code ArchiveCopy} and {@code ArchiveRebuild}
 * serve tier, backups and restores. {@code StreamRecords} stores the records. Of the other inner packages, {@code
 * shared} has the young streams, {@code queue} wraps the library, {@code check} verifies files, and {@code data} has
 * the data directory's own files.
 *
 * <p><b>Invariants.</b> W is published only after an fsync, and never goes back. The files alone determine the end
 * after a start, and nothing is appended after an excerpt that isn't trusted. Ids rise through all files. Every file
 * begins with a waypoint, so a missing file is noticed. A read reports unreadable events as a gap, and never skips them
 * silently. A copy of a damaged part gets a waypoint that marks the hole, because the copy would otherwise look
 * complete.
 *
 * <p><b>No index file.</b> A search caches the excerpts that it probes in memory, because an index file could disagree
 * with the archive.
 *
 * <p><b>Long files.</b> A slow stream's file covers many days, because a file for each day would cost many times the
 * size of its events. Slices still end with the day, and each day begins with an fsync and a waypoint. So recovery
 * trusts all but the newest day, and copies are the same as with daily files. Damage in a long file is repaired in
 * place, because its header or one length could hide years of events. Offsets and numbers stay, so readers needn't
 * know. Sorted runs that streams share would save little more, and need their own index, merges, erasure and repair.
 * Cutting off a file's oldest day would copy megabytes a day for each stream.
 *
 * <p><b>Distances count events</b>, not excerpts. So blocks don't make a start read more, and old damage isn't mistaken
 * for a power loss.
 *
 * <p><b>A file is repaired only if it becomes complete</b>, as the totals of its waypoints show. Half a repair would
 * hide the rest of the gap.
 *
 * <p><b>A check shares no code with what it checks.</b> {@code verify} reads files without the queue library, so it
 * writes nothing and can run on a read-only copy.
 *
 * <p><b>Writes stop one after another on a full disk</b>, so that deletions still have room. Below 64 MiB, archiving
 * stops, with the creation of young streams and the retention of those without a folder. Other new streams are refused
 * below 48 MiB. Changes of young streams, and deletions of those without a folder, need up to 32 MiB. A compaction of
 * the shared queue needs 8 MiB.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.archive;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
