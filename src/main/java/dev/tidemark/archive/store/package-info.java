/**
 * One stream's archive in its own folder: appending, recovery, reading, pruning and repair. {@code StreamArchive} is
 * the entry point, and its comment describes the whole. One thread at a time writes, while any number of workers read.
 *
 * <p>A roll file is named by its <i>cycle</i>, the number of its first day or hour. An excerpt's <i>key</i> is the
 * position by which it is sorted and found. <i>Totals</i> are the counts of everything up to a point of the archive
 * ({@code ArchiveTotals}).
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.archive.store;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
