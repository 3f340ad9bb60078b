/**
 * Reads with a filter or {@code newest_by}, and counts by time, on top of plain reads. So they work for every kind of stream,
 * and store nothing.
 *
 * <p><b>A key index is only a cache.</b> {@code NewestScan} asks {@code KeyIndexes} for one {@code KeyWindow} at a time, and keeps
 * nothing else. An erasure, a loss or a new generation drops the index, so warm and cold reads are equal.
 *
 * <p><b>A tail reads upwards from the frontier before it searches backwards.</b> That read yields an exact cursor, also
 * among provisional events.
 *
 * <p><b>Cursors are sent at intervals of time</b>, not after a number of events. Otherwise the cursor of a quiet stream
 * would lag.
 *
 * <p><b>Only the node that responds applies a filter exactly.</b> The archive and other nodes only thin their pages,
 * and keep the last event that they checked. So cursors, gaps and merges work as they do without a filter. The archive
 * filters a block before it renders events, on workers that take at most half of the cores.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.search;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
